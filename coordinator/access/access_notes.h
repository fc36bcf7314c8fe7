// Names the notes in which the journal keeps who may do what.
#ifndef JETTYFLEET_COORDINATOR_ACCESS_ACCESS_NOTES_H_
#define JETTYFLEET_COORDINATOR_ACCESS_ACCESS_NOTES_H_

namespace jettyfleet {

// These two hold serial numbers, one on each line: those that `pki deny` has sent, and those of the deny list's file.
inline constexpr char kRevokedSerialsNote[] = "denied/told";
inline constexpr char kListedSerialsNote[] = "denied/listed";
// These hold the last valid text of the access file, and every name that it has ever had.
inline constexpr char kAccessRulesNote[] = "access/rules";
inline constexpr char kEverNamedNote[] = "access/named";
// This note exists from a restore until a coordinator has started with the backup's restrictions.
inline constexpr char kRestoredNote[] = "access/restored";

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ACCESS_ACCESS_NOTES_H_
