// FlowControl: whose turn a request is, as FlowSchemas and PriorityLevelConfigurations say.
//
// A priority level is a line of the server's threads (lib/http/workers.h): it may have its shares of them and what the
// other levels lend, and in it the flows take turns. What it lends is not taken back while a request runs, but as no
// level can have all threads, each finds some. Thread-safe; the committing thread feeds it.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/flow_control.h"
#include "kube/api/parsed_object.h"
#include "lib/base/guarded.h"
#include "lib/http/pressure.h"

namespace skerry::apiserver {

class FlowControl {
 public:
  // What the levels share: requests at work at once.
  void set_seats(size_t seats);

  // An object as it is now; null: there is none of that name.
  void set_schema(const std::string& name, const api::ParsedObject& object);
  void set_level(const std::string& name, const api::ParsedObject& object);

  struct Flow {
    std::string schema_uid{}, level_uid{};
    bool exempt = true;  // waits for nobody
    http::Line line{};
  };
  // Exempt, and without uids, where no schema matches: the mandatory ones are not there yet.
  Flow classify(const api::FlowRequest& request) const;

  std::string metrics() const;  // Prometheus text

 private:
  struct Level {
    api::PriorityLevel level;
    size_t nominal = 0, at_once = 0;
  };
  // What requests look at: replaced as a whole.
  struct Rules {
    std::vector<std::shared_ptr<const api::FlowSchema>> schemas{};  // in the order in which they are asked
    std::map<std::string, Level, std::less<>> levels{};
  };
  struct State {
    size_t seats = 32;
    std::map<std::string, std::shared_ptr<const api::FlowSchema>> schemas{};
    std::map<std::string, api::PriorityLevel> levels{};
    std::shared_ptr<const Rules> rules = std::make_shared<const Rules>();
  };
  static std::shared_ptr<const Rules> make_rules(const State& state);

  Guarded<State> state_;
};

}  // namespace skerry::apiserver
