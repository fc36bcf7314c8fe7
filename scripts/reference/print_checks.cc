// Prints docs/reference/checks.md.
#include <iostream>

#include "coordinator/check/judge.h"
#include "scripts/reference/checks_page.h"

int main() {
  std::cout << jettyfleet::ChecksPage(jettyfleet::ListOfChecks());
  return 0;
}
