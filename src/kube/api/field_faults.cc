#include "kube/api/field_faults.h"

#include <map>

namespace skerry::api {
namespace {

class FieldFaultFinder {
 public:
  explicit FieldFaultFinder(const Json& unknown) : unknown_(unknown) {}

  bool operator()(int, Json::parse_event_t event, Json& parsed) {
    using Event = Json::parse_event_t;
    switch (event) {
      case Event::object_start:
      case Event::array_start:
        levels_.push_back({.array = event == Event::array_start, .unknown = levels_.empty() ? &unknown_ : below()});
        break;
      case Event::key:
        at_key(parsed.get_ref<const std::string&>());
        break;
      case Event::object_end:
      case Event::array_end:
        levels_.pop_back();
        count();
        break;
      case Event::value:
        count();
        break;
    }
    return true;
  }
  std::vector<std::string> faults;

 private:
  static constexpr size_t kMost = 1000, kMostBytes = 64 * 1024;  // the last one may go beyond

  struct Level {
    bool array;
    const Json* unknown;  // what is unknown here: true is all of it
    std::map<std::string, int> seen = {};
    std::string key = {};
    size_t index = 0;
  };

  const Json* below() const {
    const Level& here = levels_.back();
    if (!here.unknown->is_object()) return here.unknown;
    return &json::find(*here.unknown, here.array ? "[" + std::to_string(here.index) + "]" : here.key);
  }
  void at_key(const std::string& key) {
    Level& here = levels_.back();
    here.key = key;
    if (*here.unknown == true) return;
    const int times = ++here.seen[key];
    if (*below() == true) {
      if (times == 1) add("unknown");
    } else if (times == 2) {
      add("duplicate");
    }
  }
  void count() {
    if (!levels_.empty() && levels_.back().array) ++levels_.back().index;
  }
  void add(const char* what) {
    if (faults.size() >= kMost || bytes_ >= kMostBytes) return;
    std::string path;
    for (const Level& level : levels_) {
      if (level.array) path += "[" + std::to_string(level.index) + "]";
      else path.append(path.empty() ? "" : ".").append(level.key);
    }
    bytes_ += faults.emplace_back(std::string(what) + " field \"" + path + "\"").size();
  }

  const Json& unknown_;
  std::vector<Level> levels_;
  size_t bytes_ = 0;
};

}  // namespace

std::vector<std::string> field_faults(std::string_view text, const Json& unknown) {
  FieldFaultFinder finder(unknown);
  try {
    Json again = Json::parse(text.begin(), text.end(), std::ref(finder));
  } catch (const Json::exception&) {
    return {};
  }
  return finder.faults;
}

}  // namespace skerry::api
