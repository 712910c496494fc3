// Tables: the columns of a kind and how their cells are made. resources.txt names them (kinds.h).
#pragma once

#include <chrono>
#include <span>
#include <string>
#include <string_view>

#include "lib/base/clock.h"
#include "lib/json/json.h"
#include "lib/json/jsonpath.h"

namespace skerry::api {

struct Column {
  std::string_view name;
  std::string_view type = "string";
  std::string_view format = "";
  int priority = 0;  // 1: only with -o wide
  // Of custom kinds:
  std::string_view description = "";
  std::string_view path = "";  // where the cell's value stands: a valid JsonPath
};

// Appends the cells of `object`, in the order of the columns.
using CellWriter = void (*)(const Json& object, WallTime now, Json& cells);

struct Table {
  std::span<const Column> columns;
  CellWriter cells;  // null: by the columns' paths
};

// Used by all of them.
using json::list_of;
inline constexpr Column kName = {"Name", "string", "name"};
std::string name_of(const Json& object);
std::string age_since(const Json& timestamp, WallTime now);  // "<unknown>" where there is none
std::string age_of(const Json& object, WallTime now);        // from creationTimestamp
std::string or_none(std::string text);                       // "<none>" for ""
std::string selector_text(const Json& label_selector);       // as kubectl prints one
std::string labels_text(const Json& map);                    // "a=b,c=d" or "<none>"
std::string container_names(const Json& pod_spec);
std::string container_images(const Json& pod_spec);

}  // namespace skerry::api
