#include "store/etcd/wire.h"

#include "lib/base/strings.h"

namespace skerry::etcd {
namespace {

constexpr std::string_view kStampMark = "skerry:at:";
constexpr size_t kMaxMessage = 64 << 20;  // etcd cuts them at its limit for requests

std::string compared(const std::string& span, const char* how, int64_t revision) {
  return ",{" + span + R"(,"target":"MOD","result":")" + how + '"' + field("mod_revision", revision) + "}";
}

std::string json_list(std::string_view items) { return "[" + std::string(items.substr(items.empty() ? 0 : 1)) + "]"; }

}  // namespace

std::string span(std::string_view key, std::string_view end) {
  return R"("key":")" + base64_encode(key) + (end.empty() ? "" : R"(","range_end":")" + base64_encode(end)) + '"';
}

std::string field(const char* name, int64_t number) {
  return std::string(",\"") + name + "\":\"" + std::to_string(number) + '"';
}

std::string object_of(const std::string& fields) { return "{" + fields.substr(1) + "}"; }

std::string written_at(const std::string& span, int64_t revision) { return compared(span, "EQUAL", revision); }
std::string written_after(const std::string& span, int64_t revision) { return compared(span, "GREATER", revision); }

std::string put(std::string_view key, std::string_view value, int64_t lease) {
  return R"(,{"request_put":{)" + span(key) + R"(,"value":")" + base64_encode(value) + '"' +
         (lease == 0 ? "" : field("lease", lease)) + "}}";
}

std::string erase(const std::string& span) { return R"(,{"request_delete_range":{)" + span + "}}"; }
std::string range(const std::string& span) { return R"(,{"request_range":{)" + span + "}}"; }

std::string txn(std::string_view conditions, std::string_view then, std::string_view otherwise) {
  return R"({"compare":)" + json_list(conditions) + R"(,"success":)" + json_list(then) + R"(,"failure":)" +
         json_list(otherwise) + "}";
}

int64_t number(const Json& object, std::string_view name) {
  const int64_t found = parse_int(json::str(object, name)).value_or(json::integer(object, name));
  return found < 0 || found > kMaxNumber ? 0 : found;
}

Entry entry_of(const Json& kv) {
  return {base64_decode(json::str(kv, "key")).value_or(""), base64_decode(json::str(kv, "value")).value_or(""),
          number(kv, "mod_revision"), number(kv, "version")};
}

const Json& range_in(const Json& answer, size_t operation) {
  const Json& all = json::list_of(answer, "responses");
  return json::find(operation < all.size() ? all[operation] : all, "response_range");
}

Entry entry_in(const Json& answer, size_t operation) {
  const Json& found = json::list_of(range_in(answer, operation), "kvs");
  return found.empty() ? Entry() : entry_of(found[0]);
}

Error error_of(int status, const Json& body) {
  static constexpr struct {
    const char* words;
    Reason reason;
    const char* advice;
  } kKnown[] = {
      {"has been compacted", Reason::kExpired, ""},
      {"database space exceeded", Reason::kServiceUnavailable,
       ". etcd rejects writes until its alarm is disarmed (docs/install/external-etcd.md)"},
      {"too many operations", Reason::kRequestEntityTooLarge, " (its --max-txn-ops)"},
      {"request is too large", Reason::kRequestEntityTooLarge, " (its --max-request-bytes)"},
      {"message larger than max", Reason::kRequestEntityTooLarge, " (its --max-request-bytes)"},
      {"too many requests", Reason::kTooManyRequests, ""},
      {"invalid auth token", Reason::kUnauthorized, ""},
      {"auth store is old", Reason::kUnauthorized, ""},
      {"user name is empty", Reason::kUnauthorized, " (datastore-user)"},
      {"authentication failed", Reason::kServiceUnavailable, " (datastore-user, datastore-password)"},
      {"permission denied", Reason::kServiceUnavailable, ""},
      {"lease not found", Reason::kNotFound, ""},
  };
  const std::string said = json::str(body, "message").substr(0, 300);
  for (const auto& known : kKnown)
    if (said.find(known.words) != said.npos) return {known.reason, "etcd: " + said + known.advice};
  if (said.empty())
    return {status / 100 == 4 ? Reason::kServiceUnavailable : Reason::kTimeout,
            "etcd answers " + std::to_string(status) +
                (status == 404 ? ": it has to be 3.4 or later, with --enable-grpc-gateway" : "")};
  return {status == 400 ? Reason::kInternalError : Reason::kTimeout, "etcd: " + said};
}

std::string stamp(const Stamped& value) {
  if (value.revision == 0 && !value.bytes.starts_with(kStampMark)) return std::string(value.bytes);
  return (std::string(kStampMark) + std::to_string(value.revision) + ":").append(value.bytes);
}

Stamped unstamp(std::string_view written) {
  if (!written.starts_with(kStampMark)) return {0, written};
  const std::string_view rest = written.substr(kStampMark.size());
  const size_t colon = rest.find(':');
  const int64_t revision = parse_int(rest.substr(0, colon)).value_or(-1);
  if (colon == rest.npos || revision < 0 || revision > kMaxNumber) return {0, written};
  return {revision, rest.substr(colon + 1)};
}

Status Messages::feed(std::string_view chunk, const std::function<Status(const Json&)>& take) {
  for (size_t end; (end = chunk.find('\n')) != chunk.npos; chunk.remove_prefix(end + 1)) {
    const std::string line = std::exchange(line_.append(chunk.substr(0, end)), {});
    if (trim(line).empty()) continue;
    const Json message = TRY(json::parse_json(line));
    const Json& result = json::find(message, "result");
    if (!result.is_object()) return error_of(500, json::find(message, "error"));
    TRY(take(result));
  }
  if (line_.append(chunk).size() > kMaxMessage) return internal_error("a message from etcd is too large");
  return {};
}

}  // namespace skerry::etcd
