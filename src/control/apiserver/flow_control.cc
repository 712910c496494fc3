#include "control/apiserver/flow_control.h"

#include <algorithm>

namespace skerry::apiserver {
namespace {

// The group of a line; no user's name has a blank at its beginning.
std::string line_of_level(const std::string& level) { return " level " + level; }

size_t part_of(size_t seats, int64_t per_cent) {
  return seats * static_cast<size_t>(std::max<int64_t>(0, per_cent)) / 100;
}

}  // namespace

void FlowControl::set_seats(size_t seats) {
  auto state = state_.lock();
  state->seats = seats;
  state->rules = make_rules(*state);
}

void FlowControl::set_schema(const std::string& name, const api::ParsedObject& object) {
  auto schema = object ? std::make_shared<const api::FlowSchema>(api::read_flow_schema(object.value())) : nullptr;
  auto state = state_.lock();
  if (schema) state->schemas[name] = std::move(schema);
  else state->schemas.erase(name);
  state->rules = make_rules(*state);
}

void FlowControl::set_level(const std::string& name, const api::ParsedObject& object) {
  auto state = state_.lock();
  if (object) state->levels[name] = api::read_priority_level(object.value());
  else state->levels.erase(name);
  state->rules = make_rules(*state);
}

std::shared_ptr<const FlowControl::Rules> FlowControl::make_rules(const State& state) {
  auto rules = std::make_shared<Rules>();
  int64_t shares = 0;
  for (const auto& [name, level] : state.levels) shares += level.shares;
  size_t lent = 0;
  for (const auto& [name, level] : state.levels) {
    const size_t nominal = shares == 0
                               ? 0
                               : (state.seats * static_cast<size_t>(level.shares) + static_cast<size_t>(shares) - 1) /
                                     static_cast<size_t>(shares);
    rules->levels[name] = {level, nominal, 0};
    lent += part_of(nominal, level.lendable);
  }
  for (auto& [name, level] : rules->levels) {
    size_t borrowed = lent - part_of(level.nominal, level.level.lendable);
    if (level.level.may_borrow >= 0) borrowed = std::min(borrowed, part_of(level.nominal, level.level.may_borrow));
    // One at least, or those of a level without shares would wait for ever.
    level.at_once = std::clamp<size_t>(level.nominal + borrowed, 1, std::max<size_t>(1, state.seats - 1));
  }
  for (const auto& [name, schema] : state.schemas)
    if (rules->levels.contains(schema->level)) rules->schemas.push_back(schema);
  std::ranges::stable_sort(rules->schemas, {}, [](const auto& schema) { return schema->precedence; });  // else by name
  return rules;
}

FlowControl::Flow FlowControl::classify(const api::FlowRequest& request) const {
  const std::shared_ptr<const Rules> rules = state_.lock()->rules;
  for (const auto& schema : rules->schemas) {
    if (!schema->matches(request)) continue;
    const Level& level = rules->levels.find(schema->level)->second;
    Flow flow;
    flow.schema_uid = schema->uid;
    flow.level_uid = level.level.uid;
    flow.exempt = level.level.exempt;
    if (flow.exempt) return flow;
    flow.line.party = {schema->flow_of(request), false, line_of_level(schema->level)};
    flow.line.at_once = level.at_once;
    flow.line.waiting_each = static_cast<size_t>(level.level.waiting_each);
    return flow;
  }
  return {};
}

std::string FlowControl::metrics() const {
  const std::shared_ptr<const Rules> rules = state_.lock()->rules;
  std::string out =
      "# HELP apiserver_flowcontrol_nominal_limit_seats Requests at once, by priority level, without what it borrows.\n"
      "# TYPE apiserver_flowcontrol_nominal_limit_seats gauge\n";
  for (const auto& [name, level] : rules->levels)
    out += "apiserver_flowcontrol_nominal_limit_seats{priority_level=\"" + name + "\"} " +
           std::to_string(level.nominal) + "\n";
  return out;
}

}  // namespace skerry::apiserver
