// A head, then an Ingress or a Secret in JSON. Whatever they say, what goes to the pod is one request's head.
#include <cstdlib>

#include "ingress/decide.h"
#include "ingress/http1.h"
#include "ingress/translate.h"

using namespace skerry;
using namespace skerry::ingress;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  size_t searched = 0;
  const auto head = whole_head(bytes, searched);
  if (!head) return 0;
  std::string_view rest = bytes.substr(head->size());
  if (auto response = http::parse_response_head(*head)) {
    Answer answer{response->status, "", response->headers};
    std::string room;
    if (auto body = body_of(answer, "GET")) (void)body->take(rest, room);
  }
  http::Request request;
  const auto object = json::parse_json(rest);
  if (!object || !http::parse_request_head(*head, request)) return 0;
  (void)Passwords(*object).admit(request.headers.get("Authorization"));
  const std::vector<Json> all(1, *object);
  const Setup setup{.table = std::make_shared<Table>(translate(all, grant_hosts(all, {})).table)};
  const Verdict verdict = decide(setup, request, {});
  if (verdict.status != 0) return 0;
  if (verdict.target.find_first_of(" \r\n") != std::string::npos) abort();
  if (forwarded_fields(request, {}, *verdict.route->policy).find("\r\n\r\n") != std::string::npos) abort();
  return 0;
}
