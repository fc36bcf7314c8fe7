// Prints the table of stops for docs/reference/rules.md.
#include <iostream>

#include "scripts/reference/stop_table.h"

int main() {
  std::cout << jettyfleet::StopTable();
  return 0;
}
