// Names the subjects of findings that the client tells apart. A problem in the status is "SUBJECT: DETAIL".
#ifndef JETTYFLEET_COMMON_FINDING_SUBJECTS_H_
#define JETTYFLEET_COMMON_FINDING_SUBJECTS_H_

namespace jettyfleet {

// The name of a resource follows.
inline constexpr char kReleasesSubject[] = "releases of ";

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_FINDING_SUBJECTS_H_
