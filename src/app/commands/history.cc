#include "app/commands/history.h"

#include <iostream>

#include "kubectl/commands/main.h"
#include "kubectl/commands/read/history.h"

namespace skerry::app {

int run_history(const Args& args) {
  return kubectl::run_found({&kubectl::kHistory, "skerry history", args, ""}, {std::cin, std::cout, std::cerr});
}

int run_hub_history(const Args& args) {
  return kubectl::run_found({&kubectl::kSiteHistory, "skerry hub history", args, ""}, {std::cin, std::cout, std::cerr});
}

}  // namespace skerry::app
