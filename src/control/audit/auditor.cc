#include "control/audit/auditor.h"

#include "lib/json/json.h"

namespace skerry::audit {
namespace {

std::string in_json(const std::string& text) { return json::dump(Json(text)); }

// `,"name":value`
void add_member(std::string& out, std::string_view name, const std::string& value) {
  if (!value.empty()) (((out += ",\"") += name) += "\":") += value;
}
void add_text(std::string& out, std::string_view name, const std::string& value) {
  if (!value.empty()) add_member(out, name, in_json(value));
}

// What anybody may send, also without credentials.
constexpr size_t kLongestUri = 8 << 10, kLongestUserAgent = 1 << 10, kLongestName = 512;
constexpr size_t kLongestStatus = 8 << 10, kLongestAnnotation = 4 << 10;
std::string shortened(const std::string& text, size_t most) {
  return text.size() <= most ? text : text.substr(0, most) + "...TRUNCATED";
}

std::string user_text(const api::UserInfo& user) {
  Json out = Json::object();
  if (!user.name.empty()) out["username"] = user.name;
  if (!user.uid.empty()) out["uid"] = user.uid;
  if (!user.groups.empty()) out["groups"] = user.groups;
  if (!user.extra.empty()) out["extra"] = user.extra;
  return json::dump(out);
}

std::string status_of(const Error& error) {
  Json status = api::status_json(error);
  status.erase("kind");
  status.erase("apiVersion");
  if (std::string text = json::dump(status); text.size() <= kLongestStatus) return text;
  status.erase("details");
  status["message"] = shortened(error.message, kLongestStatus);
  return json::dump(status);
}

}  // namespace

std::shared_ptr<Record> Auditor::begin(Asked asked) const {
  const Wanted wanted = policy_.of(asked.attributes);
  if (wanted.level == Level::kNone) return nullptr;
  auto record = std::make_shared<Record>(*this, wanted, std::move(asked));
  record->tell(Stage::kRequestReceived);
  return record;
}

void Auditor::refused(Asked asked, const std::string& why) const {
  const Wanted wanted = policy_.of(asked.attributes);
  if (wanted.level == Level::kNone) return;
  Record record(*this, wanted, std::move(asked));
  record.status_ = json::dump({{"metadata", Json::object()}, {"message", why}, {"code", 401}});
  record.done_ = true;
  record.tell(Stage::kResponseStarted);
}

void Auditor::tell(std::string event) const {
  const Bytes bytes = make_bytes(std::move(event));
  for (const auto& outlet : outlets_) outlet->take(bytes);
}

std::string Auditor::metrics() const {
  std::string events =
      "# HELP apiserver_audit_event_total Events for the audit log.\n# TYPE apiserver_audit_event_total counter\n";
  std::string errors =
      "# HELP apiserver_audit_error_total Events that an outlet of the audit log has lost.\n"
      "# TYPE apiserver_audit_error_total counter\n";
  for (const auto& outlet : outlets_) {
    const std::string label = "{plugin=\"" + outlet->name() + "\"} ";
    events += "apiserver_audit_event_total" + label + std::to_string(outlet->taken()) + "\n";
    errors += "apiserver_audit_error_total" + label + std::to_string(outlet->lost()) + "\n";
  }
  return events + errors;
}

Record::Record(const Auditor& auditor, Wanted wanted, Asked asked)
    : auditor_(auditor), wanted_(wanted), asked_(std::move(asked)), name_(asked_.attributes.name) {}

void Record::impersonates(const api::UserInfo& user) { impersonated_ = user_text(user); }

void Record::decided(const auth::Decision& decision) {
  annotate("authorization.k8s.io/decision", decision.allowed() ? "allow" : "forbid");
  annotate("authorization.k8s.io/reason", decision.reason);
}

void Record::sent(const Json& body) {
  if (body.is_null()) return;
  const Json& metadata = json::find(body, "metadata");
  if (name_.empty()) name_ = json::str(metadata, "name");
  uid_ = json::str(metadata, "uid");
  revision_ = json::str(metadata, "resourceVersion");
  if (wanted_.level < Level::kRequest) return;
  if (wanted_.managed_fields || json::find(metadata, "managedFields").is_null()) {
    request_ = json::dump(body);
  } else {
    Json less = body;
    less["metadata"].erase("managedFields");
    request_ = json::dump(less);
  }
}

void Record::answered(int code) {
  if (status_.empty()) status_ = json::dump({{"metadata", Json::object()}, {"code", code}});
}

void Record::answered(const Error& error) { status_ = status_of(error); }

void Record::panicked(const std::string& what) {
  status_ = status_of(internal_error("APIServer panic'd: " + what));
  if (!done_.exchange(true)) tell(Stage::kPanic);
}

void Record::started(int code) {
  answered(code);
  tell(Stage::kResponseStarted);
}

std::shared_ptr<const void> Record::hold() {
  auto held = held_.lock();
  if (!held) {
    held = std::shared_ptr<const void>(this, [self = shared_from_this()](const void*) mutable {
      self->complete();
      self.reset();  // this function lives as long as held_ does
    });
    held_ = held;
  }
  return held;
}

void Record::complete() {
  if (done_.exchange(true)) return;
  if (status_.empty())
    status_ = json::dump(
        {{"metadata", Json::object()}, {"status", "Success"}, {"message", "Connection closed early"}, {"code", 200}});
  tell(Stage::kResponseComplete);
}

void Record::tell(Stage stage) {
  if (!wanted_.tells(stage)) return;
  const WallTime now = stage == Stage::kRequestReceived ? asked_.received : auditor_.clock_.now();
  std::string event = text(stage, now);
  // What was sent goes first: it can be padded with what is not stored.
  for (std::string* body : {&request_, &response_}) {
    if (event.size() <= kMostEventBytes) break;
    body->clear();
    for (auto& [key, value] : annotations_) value = shortened(value, kLongestAnnotation);
    annotate("audit.k8s.io/truncated", "true");
    event = text(stage, now);
  }
  auditor_.tell(std::move(event));
}

std::string Record::text(Stage stage, WallTime now) {
  const auth::Attributes& a = asked_.attributes;
  std::string out = R"({"kind":"Event","apiVersion":"audit.k8s.io/v1")";
  add_text(out, "level", std::string(level_name(wanted_.level)));
  add_text(out, "auditID", asked_.id);
  add_text(out, "stage", std::string(stage_name(stage)));
  add_text(out, "requestURI", shortened(asked_.uri, kLongestUri));
  add_text(out, "verb", shortened(a.verb, kLongestName));
  add_member(out, "user", user_text(a.user));
  add_member(out, "impersonatedUser", impersonated_);
  if (!asked_.source_ips.empty()) add_member(out, "sourceIPs", json::dump(Json(asked_.source_ips)));
  add_text(out, "userAgent", shortened(asked_.user_agent, kLongestUserAgent));
  if (a.is_resource()) {
    std::string ref;
    const auto add_name = [&](const char* key, const std::string& name) {
      add_text(ref, key, shortened(name, kLongestName));
    };
    add_name("resource", a.resource);
    add_name("namespace", a.ns);
    add_name("name", name_);
    add_name("uid", uid_);
    add_name("apiGroup", a.group);
    add_name("apiVersion", a.version);
    add_name("resourceVersion", revision_);
    add_name("subresource", a.subresource);
    if (!ref.empty()) add_member(out, "objectRef", "{" + ref.substr(1) + "}");
  }
  add_member(out, "responseStatus", status_);
  add_member(out, "requestObject", request_);
  add_member(out, "responseObject", response_);
  add_text(out, "requestReceivedTimestamp", format_rfc3339(asked_.received, 6));
  add_text(out, "stageTimestamp", format_rfc3339(now, 6));
  if (!annotations_.empty()) add_member(out, "annotations", json::dump(Json(annotations_)));
  return out + "}";
}

}  // namespace skerry::audit
