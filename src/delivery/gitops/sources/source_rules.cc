#include "delivery/gitops/sources/source_rules.h"

#include <algorithm>

#include "delivery/gitops/sources/sources.h"
#include "delivery/source/web.h"
#include "lib/base/backoff.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::gitops {

namespace {

milliseconds duration_in_source(const Json& spec, const char* field, seconds usual) {
  const auto given = parse_duration(json::str(spec, field)).value_or(usual);
  return std::clamp<milliseconds>(std::chrono::floor<milliseconds>(given), seconds(1), std::chrono::days(365));
}

const char* reason_of_failed_fetch(const Error& error) {
  if (error.code == source::kSignatureRefused) return kVerificationFailed;
  switch (error.reason) {
    case Reason::kBadRequest:
      return "InvalidSpec";
    case Reason::kUnauthorized:
      return "AuthenticationFailed";
    case Reason::kForbidden:
      return "Forbidden";
    case Reason::kNotFound:
      return "NotFound";
    case Reason::kInvalid:
      return "InvalidContent";
    case Reason::kRequestEntityTooLarge:
      return "TooLarge";
    case Reason::kServiceUnavailable:
    case Reason::kTimeout:
      return "Unreachable";
    default:
      return "FetchFailed";
  }
}

std::string without_digits(std::string text) {
  std::erase_if(text, [](char c) { return c >= '0' && c <= '9'; });
  return text;
}

// The history is kept in the status rather than with the files, so that it survives a change of leader.
Json history_with(const Json& held, const Json& earlier) {
  const std::string revision = json::str(held, "revision");
  if (revision.empty() || (!earlier.empty() && json::str(earlier[0], "revision") == revision)) return earlier;
  Json newest{{"revision", revision}, {"time", json::str(held, "time", json::str(held, "lastUpdateTime"))}};
  for (const char* field : {"message", "author"})
    if (held.contains(field)) newest[field] = held[field];
  Json history = Json::array({std::move(newest)});
  for (const Json& entry : earlier)
    if (history.size() < kMaxSourceHistory && json::str(entry, "revision") != revision) history.push_back(entry);
  return history;
}

}  // namespace

source::Origin origin_of_source(const Json& spec) {
  using Kind = source::Origin::Kind;
  source::Origin origin{.skip_tls_verify = json::boolean(spec, "insecureSkipTLSVerify")};
  for (const auto& [name, kind] :
       {std::pair{"git", Kind::kGit}, {"oci", Kind::kOci}, {"archive", Kind::kArchive}, {"chart", Kind::kChart}}) {
    const Json& part = json::find(spec, name);
    if (part.is_null()) continue;
    const bool git = kind == Kind::kGit;
    origin.kind = kind;
    origin.url = json::str(part, "url");
    origin.pin = json::str(part, git ? "commit" : "digest");
    origin.ref = json::str(part, "ref");
    origin.semver = json::str(part, kind == Kind::kChart ? "version" : "semver");
    if (origin.ref.empty() && origin.semver.empty()) {
      const std::string tag = json::str(part, "tag"), branch = json::str(part, "branch");
      if (!tag.empty()) origin.ref = git ? "refs/tags/" + tag : tag;
      else if (!branch.empty()) origin.ref = "refs/heads/" + branch;
    }
    origin.submodules = json::boolean(part, "submodules");
    origin.chart = json::str(part, "name");
    origin.media_type = json::str(part, "mediaType");
    origin.plain_http = json::boolean(part, "plainHTTP");
    origin.pass_credentials = json::boolean(part, "passCredentials");
    const std::string mode = json::str(part, {"verify", "mode"});
    origin.verify_tag = mode.starts_with("Tag");
    origin.verify_commit = part.contains("verify") && mode != "Tag";
  }
  return origin;
}

milliseconds source_delay(const Json& spec, int failures) {
  const milliseconds interval = duration_in_source(spec, "interval", seconds(60));
  if (failures == 0) return interval;
  const milliseconds longest = std::min<milliseconds>(2 * interval, seconds(600));
  Backoff backoff(seconds(1), longest);
  while (backoff.failures() < failures && backoff.delay() < longest) backoff.next();
  return backoff.delay();
}

milliseconds source_timeout(const Json& spec) { return duration_in_source(spec, "timeout", seconds(600)); }

Json source_status(const Json& object, const Json& held, const Status& attempt, WallTime now) {
  const Json &spec = json::find(object, "spec"),
             &conditions = json::list_of(json::find(object, "status"), "conditions");
  const int64_t generation = json::integer(object, {"metadata", "generation"});
  Json status = json::object_or_empty(held), ready = conditions.empty() ? Json::object() : conditions[0];
  status["observedGeneration"] = generation;
  status.erase("author");
  status.erase("time");
  if (Json history = history_with(held, json::list_of(json::find(object, "status"), "history")); !history.empty())
    status["history"] = std::move(history);
  status["url"] = json::str(spec, {"supplied", "by"}, source::url_to_show(origin_of_source(spec).url));
  if (const Json& asked = json::find(object, {"metadata", "annotations", kSyncRequested}); asked.is_string())
    status["lastHandledSync"] = asked;

  std::string holds = held.is_null() ? "Unknown" : "True", reason = held.is_null() ? "Waiting" : "Succeeded";
  std::string message = json::str(held, "revision", "nothing has been fetched yet");
  const bool is_unverified =
      !attempt && attempt.error().code == source::kSignatureRefused && !spec.contains("supplied");
  if (json::boolean(spec, "suspend") && !is_unverified) {
    reason = "Suspended";
    message = "suspended: " + message;
  } else if (!attempt) {
    holds = "False";
    reason = reason_of_failed_fetch(attempt.error());
    message = attempt.error().message.substr(0, 1000);
    // "after 20003 ms" is no news, and a link may be down for weeks.
    const bool same_attempt = json::integer(ready, "observedGeneration") == generation &&
                              (reason == "Unreachable" || reason == "FetchFailed");
    if (same_attempt && without_digits(message) == without_digits(json::str(ready, "message")))
      message = json::str(ready, "message");
  }
  if (json::str(ready, "status") != holds) ready["lastTransitionTime"] = format_rfc3339(now);
  ready["type"] = "Ready";
  ready["status"] = holds;
  ready["reason"] = reason;
  ready["message"] = message;
  ready["observedGeneration"] = generation;
  status["conditions"].push_back(std::move(ready));
  return json::parse_json(json::dump(status)).value_or(Json());  // what is no UTF-8, as the server will have it
}

}  // namespace skerry::gitops
