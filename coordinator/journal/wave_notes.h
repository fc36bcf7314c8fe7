// The notes about operations through many clusters that a restore has to know as well.
#ifndef JETTYFLEET_COORDINATOR_JOURNAL_WAVE_NOTES_H_
#define JETTYFLEET_COORDINATOR_JOURNAL_WAVE_NOTES_H_

namespace jettyfleet {

// The operation's id follows this prefix. The value is a FleetOperation without its parts.
inline constexpr char kWaveHeadNotes[] = "waves/";

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_JOURNAL_WAVE_NOTES_H_
