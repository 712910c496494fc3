// A head, then an Ingress or a Secret in JSON. Whatever they say, what goes to the pod is one request's head.
#include <cstdlib>

#include "net/ingress/decide.h"
#include "net/ingress/filtering.h"
#include "net/ingress/http1.h"
#include "net/ingress/middleware_reader.h"
#include "net/ingress/session.h"
#include "net/ingress/tolerance.h"
#include "net/ingress/translate.h"

using namespace skerry;
using namespace skerry::ingress;

static void filter(const http::Request& request, const std::string& name, const std::string& value) {
  const HeaderEdits edits{.set = {{name, value}}, .add = {{name, value}}, .remove = {value}};
  const NewPath path{NewPath::Of::kPrefix, value};
  const Filters filters{edits, edits, Redirect{.host = name, .path = path}, name,
                        path,  {},    CorsFilter{{name}, {value}}};
  const Route route{.path = name};
  Question question{.fields = forwarded_fields(request, {}, {.underscores = true})};
  edit_question(filters, route, request, question);
  if ((question.target + question.host).find_first_of(" \r\n") != std::string::npos) abort();
  if (question.fields.find("\r\n\r\n") != std::string::npos) abort();
  Answer answer = own_answer(filters, route, request, {});
  edit_answer(filters, request, answer.headers);
  const Policy policy{.cookie = name, .session_idles = seconds(1)};
  Session::of(policy, request.headers, 1).renew(policy, "1", 1, answer.headers);
  for (const auto& field : answer.headers)
    if ((field.first + field.second).find_first_of("\r\n") != std::string::npos) abort();
}

static void run_middlewares(const http::Request& request, const Json& resolved) {
  Table table;
  Question question{request.method, request.raw_path, "h", forwarded_fields(request, {}, {.underscores = true})};
  for (const Middleware& step : read_middlewares({{"name", &resolved}}, "a/b", table).steps) {
    Answer answer = apply_to_request(step, request, {}, question);
    apply_to_response(step, request, {}, answer.headers);
    for (const auto& field : answer.headers)
      if ((field.first + field.second).find_first_of("\r\n") != std::string::npos) abort();
    if ((question.target + question.host).find_first_of(" \r\n") != std::string::npos) abort();
    if (question.fields.find("\r\n\r\n") != std::string::npos) abort();
  }
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  size_t searched = 0;
  const auto head = whole_head(bytes, searched);
  if (!head) return 0;
  std::string_view rest = bytes.substr(head->size());
  if (auto response = parse_pod_head(*head)) {
    repair_framing(response->headers, true);
    Answer answer{response->status, "", response->headers};
    std::string room;
    if (auto body = body_of(answer, "GET")) (void)body->take(rest, room);
  }
  http::Request request;
  const auto object = json::parse_json(rest);
  if (!object || !parse_client_head(*head, "", request)) return 0;
  resolve_dot_segments(request);
  run_middlewares(request, *object);
  const auto claim = Passwords(*object).claim_of(request.headers.get("Authorization"));
  if (claim && (!claim->is_slow() || claim->hash.starts_with("$1$") || claim->hash.starts_with("$2y$04$")))
    (void)claim->holds();
  filter(request, json::str(*object, "name"), json::str(*object, "value"));
  const std::vector<Json> all(1, *object);
  const Setup setup{.table = std::make_shared<Table>(translate(all, grant_hosts(all, {})).table)};
  const Verdict verdict = decide(setup, request, {});
  if (verdict.status != 0) return 0;
  if (verdict.target.find_first_of(" \r\n") != std::string::npos) abort();
  if (forwarded_fields(request, {}, *verdict.route->policy).find("\r\n\r\n") != std::string::npos) abort();
  return 0;
}
