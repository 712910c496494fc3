#include "net/ingress/filtering.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::ingress {
namespace {

void remove_field(std::string& lines, std::string_view name) {
  for (size_t at = 0; at < lines.size();) {
    const std::string_view line = std::string_view(lines).substr(at, lines.find('\n', at) + 1 - at);
    if (is_named(line.substr(0, line.find(':')), name)) lines.erase(at, line.size());
    else at += line.size();
  }
}

// With the request's query.
std::string new_target(const NewPath& path, const Route& route, const http::Request& request) {
  std::string made;
  for (const char c : path.text)
    made += c <= ' ' || c >= 0x7f || c == '?' || c == '#' ? url_encode({&c, 1}) : std::string(1, c);
  if (path.of == NewPath::Of::kNothing) made = request.raw_path;
  if (path.of == NewPath::Of::kPrefix) {
    const std::string_view rest = raw_rest(request.raw_path, route.path.size());
    if (!rest.empty() && made.ends_with('/')) made.pop_back();
    // An escaped slash has ended the prefix: the new one has to end there for the pod as well.
    rest.starts_with('%') ? made.append("/").append(rest.substr(3)) : made.append(rest);
  }
  if (!made.starts_with('/')) made.insert(0, "/");
  return request.raw_query.empty() ? made : made + "?" + request.raw_query;
}

std::string location_of(const Redirect& to, const Route& route, const http::Request& request, const Visitor& visitor) {
  const bool tls = to.scheme.empty() ? visitor.tls : to.scheme == "https";
  const uint16_t usual = tls ? 443 : 80, port = to.port ? to.port : to.scheme.empty() ? visitor.port : 0;
  return (tls ? "https://" : "http://") +
         plain_host(to.host.empty() ? request.headers.get("Host") : to.host).value_or("") +
         (port == 0 || port == usual ? "" : ":" + std::to_string(port)) + new_target(to.path, route, request);
}

std::string without_usual_port(std::string_view origin) {
  const std::string_view usual = origin.starts_with("https:") ? ":443" : ":80";
  return to_lower(origin.ends_with(usual) ? origin.substr(0, origin.size() - usual.size()) : origin);
}

// The star stands for any number of labels, but for no port.
bool covers_origin(std::string_view allowed, std::string_view origin) {
  const size_t star = allowed.find('*');
  if (star == allowed.npos || allowed.size() == 1) return allowed == origin || star == 0;
  if (origin.size() < allowed.size() || !origin.starts_with(allowed.substr(0, star)) ||
      !origin.ends_with(allowed.substr(star + 1)))
    return false;
  return origin.substr(star, origin.size() - allowed.size() + 1).find_first_of(":/@") == origin.npos;
}

bool is_preflight(const http::Request& request) {
  return request.method == "OPTIONS" && request.headers.has("Origin") &&
         request.headers.has("Access-Control-Request-Method");
}

// A star is never answered: with credentials, browsers take it for a name.
void add_cors_of(const CorsFilter& cors, const http::Request& request, http::Headers& answer) {
  answer.remove("Access-Control-Allow-Origin");
  answer.remove("Access-Control-Allow-Credentials");
  answer.add("Vary", "Origin");
  const std::string_view origin = request.headers.get("Origin");
  const std::string plain = without_usual_port(origin);
  const auto covers = [&](const std::string& one) { return covers_origin(without_usual_port(one), plain); };
  if (origin.empty() || std::ranges::none_of(cors.origins, covers)) return;
  const auto tell = [&](const char* name, const std::vector<std::string>& list, std::string_view for_star) {
    const std::string value = std::ranges::count(list, "*") > 0 ? std::string(for_star) : join(list, ", ");
    if (!value.empty() && may_be_edited(name, value)) answer.set(name, value);
  };
  std::string all = cors.credentials ? "" : "*";
  if (cors.credentials)
    for (const auto& [name, value] : answer) all.append(all.empty() ? "" : ", ").append(name);
  tell("Access-Control-Expose-Headers", cors.exposed, all);
  answer.add("Access-Control-Allow-Origin", std::string(origin));
  if (cors.credentials) answer.add("Access-Control-Allow-Credentials", "true");
  if (!is_preflight(request)) return;
  tell("Access-Control-Allow-Methods", cors.methods, request.headers.get("Access-Control-Request-Method"));
  tell("Access-Control-Allow-Headers", cors.headers, request.headers.get("Access-Control-Request-Headers"));
  answer.set("Access-Control-Max-Age", std::to_string(cors.max_age_s));
}

}  // namespace

std::string_view raw_rest(std::string_view raw, size_t plain_size) {
  const auto is_slash = [&] { return raw.starts_with('/') || is_named(raw.substr(0, 3), "%2f"); };
  for (bool after_slash = false; plain_size > 0 && !raw.empty();) {
    if (!std::exchange(after_slash, is_slash()) || !after_slash) plain_size--;
    raw.remove_prefix(raw.starts_with('%') ? std::min<size_t>(3, raw.size()) : 1);
  }
  return raw;
}

Answer own_answer(const Filters& filters, const Route& route, const http::Request& request, const Visitor& visitor) {
  if (filters.cors && is_preflight(request)) return {.status = 200};
  if (!filters.redirect) return {};
  return {.status = filters.redirect->status,
          .headers = {{"Location", location_of(*filters.redirect, route, request, visitor)}}};
}

void edit_question(const Filters& filters, const Route& route, const http::Request& request, Question& question) {
  const auto set_host = [&](const std::string& host) {
    if (!host.empty() && plain_host(host)) question.host = host;
  };
  for (const std::string& name : filters.request.remove) remove_field(question.fields, name);
  for (const auto& [name, value] : filters.request.set) {
    remove_field(question.fields, name);
    if (is_named(name, "Host")) set_host(value);
    else if (may_be_edited(name, value)) add_field(question.fields, name, value);
  }
  for (const auto& [name, value] : filters.request.add)
    if (!is_named(name, "Host") && may_be_edited(name, value)) add_field(question.fields, name, value);
  set_host(filters.host);
  if (filters.path.of != NewPath::Of::kNothing) question.target = new_target(filters.path, route, request);
}

void edit_answer(const Filters& filters, const http::Request& request, http::Headers& answer) {
  if (filters.cors) add_cors_of(*filters.cors, request, answer);
  for (const std::string& name : filters.response.remove)
    if (may_be_edited(name)) answer.remove(name);
  for (const auto& [name, value] : filters.response.set)
    if (may_be_edited(name, value)) answer.set(name, value);
  for (const auto& [name, value] : filters.response.add)
    if (may_be_edited(name, value)) answer.add(name, value);
}

}  // namespace skerry::ingress
