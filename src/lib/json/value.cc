#include "lib/json/value.h"

#include <utility>
#include <vector>

namespace skerry::json {
namespace {

constexpr int kDeepestRecursion = 64;
// Nothing waits while a value is freed, so the threads of a simulation can share it.
constinit thread_local int destruction_depth = 0;

Json& value_in(Json& element) { return element; }
Json& value_in(Json::object_t::value_type& member) { return member.second; }

template <class Container>
void move_out_containers(Container& container, std::vector<Json>& taken) {
  for (auto& part : container)
    if (value_in(part).is_structured()) taken.push_back(std::move(value_in(part)));
}

template <class Container>
void free_descendants_in_a_loop(Container& container) {
  std::vector<Json> taken;
  move_out_containers(container, taken);
  while (!taken.empty()) {
    Json last = std::move(taken.back());
    taken.pop_back();
    if (last.is_object()) move_out_containers(last.get_ref<Json::object_t&>(), taken);
    else move_out_containers(last.get_ref<Json::array_t&>(), taken);
  }
}

template <class Container>
void free_container(Container* container) {
  if (container == nullptr) return;  // Its constructor has thrown.
  if (++destruction_depth > kDeepestRecursion) free_descendants_in_a_loop(*container);
  delete container;
  --destruction_depth;
}

}  // namespace
}  // namespace skerry::json

template <>
void nlohmann::json::json_value::destroy(nlohmann::json::value_t type) {
  if (type == value_t::string) delete string;
  else if (type == value_t::object) skerry::json::free_container(object);
  else if (type == value_t::array) skerry::json::free_container(array);
  else if (type == value_t::binary) delete binary;
}
