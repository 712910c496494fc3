#include "control/web/page.h"

#include "embedded/web_files.h"
#include "kube/api/metrics.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/http/gzip.h"

namespace skerry::web {
namespace {

// With trusted types and no policy to make one, the browser itself refuses to read any text as HTML.
constexpr char kContentPolicy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'; connect-src 'self'";
constexpr size_t kLargestFile = 1 << 20;

struct PageFile {
  std::string_view type, tag, gzipped;
};

// The format is that of embedded/web/pack.py.
Result<PageFile> find_page_file(std::string_view name) {
  for (std::string_view rest = embedded::web_files(); !rest.empty();) {
    const size_t line = rest.find('\n');
    const auto head = split(rest.substr(0, line), ' ');
    const std::string_view content = rest.substr(line + 1, *parse_int(head[3]));
    if (head[0] == name) return PageFile{head[1], head[2], content};
    rest.remove_prefix(line + 1 + content.size());
  }
  return Error(Reason::kNotFound, "the server could not find the requested resource");
}

Status send_page_file(const PageFile& file, const http::Request& request, http::ResponseWriter& writer) {
  const std::string tag = "W/" + in_quotes(file.tag), type = std::string(file.type) + "; charset=utf-8";
  writer.headers().set("ETag", tag);
  writer.headers().set("Cache-Control", "no-cache");
  writer.headers().set("Vary", "Accept-Encoding");
  if (request.headers.has_token("If-None-Match", tag)) {
    writer.send(304, "", std::string());
  } else if (request.headers.has_token("Accept-Encoding", "gzip")) {
    writer.headers().set("Content-Encoding", "gzip");
    writer.send(200, type, std::string(file.gzipped));
  } else {
    std::string plain = TRY(http::gunzip(file.gzipped, kLargestFile));
    writer.send(200, type, std::move(plain));
  }
  return {};
}

}  // namespace

Page::Page(const std::vector<Provider>& providers, std::unique_ptr<UsageRecorder> usage, bool is_hub)
    : policy_(kContentPolicy), usage_(std::move(usage)), is_hub_(is_hub) {
  Json list = Json::array();
  for (const Provider& provider : providers) {
    if (const auto url = Url::parse(provider.issuer)) policy_ += " https://" + url->authority();
    list.push_back({{"issuer", provider.issuer}, {"client", provider.client_id}});
  }
  providers_ = json::dump(list);
}

Result<std::string> Page::usage(const http::Query& query, const May& may) {
  api::Request asked;
  asked.verb = api::Verb::kGet;
  asked.ns = query.get("namespace");
  asked.name = query.get("name");
  asked.gvr = {api::kMetricsGroup, api::kMetricsVersion, asked.ns.empty() ? "nodes" : "pods"};
  TRY(may(asked));
  return usage_->look({asked.ns, asked.name}, seconds(parse_int(query.get("seconds")).value_or(3600)));
}

Status Page::serve(const http::Request& request, http::ResponseWriter& writer, const May& may) {
  http::Headers& headers = writer.headers();
  headers.set("Content-Security-Policy", policy_);
  headers.set("X-Content-Type-Options", "nosniff");
  headers.set("Referrer-Policy", "no-referrer");
  headers.set("Cross-Origin-Opener-Policy", "same-origin");
  headers.set("Cache-Control", "no-store");
  if (!request.path.starts_with("/ui/")) {
    headers.set("Location", "ui/");
    writer.send(302, "text/plain", std::string());
    return {};
  }
  const std::string name = request.path.substr(4);
  if (name == "providers") {
    writer.send(200, "application/json", providers_);
  } else if (name == "about") {
    writer.send(200, "application/json", json::dump(Json{{"hub", is_hub_}}));
  } else if (name == "usage") {
    std::string points = TRY(usage(request.query(), may));
    writer.send(200, "application/json", std::move(points));
  } else {
    const PageFile file = TRY(find_page_file(name.empty() ? "index.html" : name));
    return send_page_file(file, request, writer);
  }
  return {};
}

}  // namespace skerry::web
