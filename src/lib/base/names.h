// What is wrong with a name or the value of a label, in Kubernetes' words: a line for each fault, empty if nothing.
#pragma once

#include <string>
#include <string_view>

namespace skerry {

std::string dns_label_problem(std::string_view name);
std::string dns_subdomain_problem(std::string_view name);
std::string dns1035_problem(std::string_view name);
std::string qualified_name_problem(std::string_view name);
std::string label_value_problem(std::string_view value);

// For more functions of this kind: another line.
void add_problem(std::string& problems, std::string_view problem);
// For messages that name all faults at once.
std::string in_one_line(std::string_view problems, std::string_view separator);

}  // namespace skerry
