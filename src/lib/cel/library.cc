#include "lib/cel/library.h"

#include <cassert>
#include <map>

namespace skerry::cel {
namespace {

Overload read(const Function& row) {
  Overload out{row.name, false, {}, nullptr, row.cost, row.run};
  std::string_view text = row.signature;
  if (!text.starts_with('(')) {
    out.member = true;
    out.args.push_back(parse_type(text));
    assert(text.starts_with("."));
    text.remove_prefix(1);
  }
  text.remove_prefix(1);
  while (!text.starts_with(')')) {
    out.args.push_back(parse_type(text));
    if (text.starts_with(", ")) text.remove_prefix(2);
  }
  text.remove_prefix(2);
  out.result = parse_type(text);
  assert(text.empty());
  return out;
}

std::map<std::string, std::vector<Overload>, std::less<>> read_all() {
  std::map<std::string, std::vector<Overload>, std::less<>> out;
  for (auto table : {operators(), standard_functions(), string_functions(), list_functions(), network_functions(),
                     kubernetes_functions(), authorizer_functions()})
    for (const Function& row : table) out[row.name].push_back(read(row));
  return out;
}

}  // namespace

std::span<const Overload> overloads(std::string_view name) {
  static const auto all = read_all();
  auto found = all.find(name);
  return found == all.end() ? std::span<const Overload>() : found->second;
}

}  // namespace skerry::cel
