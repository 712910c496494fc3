// Events. Those of events.k8s.io come here as they are stored, with the fields of core/v1; more is asked of them.
#include "kube/api/kinds.h"
#include "kube/api/validate/spot.h"
#include "kube/api/validate_names.h"

namespace skerry::api {
namespace {

void check_event_text(const Spot& text, size_t most) {
  if (text.text().size() > most) text.invalid_text("", "can have at most " + std::to_string(most) + " characters");
}

// An eventTime shows a newer client.
void check_event_of(const Spot& event, const Spot& reporter) {
  const Spot ns = event["metadata.namespace"], about = event["involvedObject.namespace"], time = event["eventTime"];
  const bool placed = about ? time || about.text() == ns.text() : ns.is(time ? "default kube-system" : "default");
  if (!placed) about.invalid_text(about.text(), "does not match event.namespace");
  if (!time) return;
  reporter.need();
  reporter.check(qualified_name_problem);
  for (const char* key : {"reportingInstance", "action", "reason"})
    if (event[key].need()) check_event_text(event[key], 128);
  check_event_text(event["message"], 1024);
}

void check_event(const Spot& event) { check_event_of(event, event["reportingComponent"]); }

Spot event_controller(const Spot& event) { return event["reportingComponent"].told_at(event["reportingController"]); }

void check_newer_event(const Spot& event) {
  check_event_of(event, event_controller(event));
  const Spot series = event["series"];
  if (series && series["count"].number() < 2) series["count"].invalid_text("", "should be at least 2");
  series.need_all("lastObservedTime");
}

}  // namespace

void validate_event(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_event);
}

void validate_newer_event(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_newer_event);
  const Spot event(errors, "", object), type = event["type"];
  if (old != nullptr) {
    event_controller(event).immutable(Spot(errors, "", json::find(*old, "reportingComponent")));
    return keep_fields(errors, object, *old,
                       "involvedObject reason message source firstTimestamp lastTimestamp count type eventTime action "
                       "related reportingInstance");
  }
  event["eventTime"].need();
  if (!type.is("Normal Warning")) type.invalid_text("", "has invalid value: " + type.text());
  for (const char* key : {"firstTimestamp", "lastTimestamp", "count", "source"})
    if (!event[key].empty()) event[key].invalid_text("", "needs to be unset");
}

}  // namespace skerry::api
