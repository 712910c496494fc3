// Salvage: the settings of an instance as far as they can still be read, for the commands that must work when nothing
// else does.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "app/config/service_files.h"
#include "kube/layout/layout.h"

namespace skerry::app {

struct Salvaged {
  Layout layout;
  std::string config, log_dir, kubeconfig, node_name;
  std::string complaint;      // what stops a server from starting with these settings; empty if nothing
  std::string storage_dir{};  // Empty for the default.
};

// Flags, variables and configuration files in the order of Options::load(). Where that fails, what can be recognised
// line by line is taken, and the defaults for the rest.
Salvaged salvage(const std::vector<std::string>& args, const std::map<std::string, std::string>& environment);
Salvaged salvage(const Service& service);

// "data-dir" for "--data-dir=DIR" and for "-data-dir". Empty if the word is no flag.
std::string_view name_of_flag(std::string_view word);

}  // namespace skerry::app
