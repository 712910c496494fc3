// `kubectl proxy`: the API server, with the caller's credentials, on a local port.
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>
#include <iterator>
#include <optional>

#include "kube/kubeconfig/credentials.h"
#include "kube/kubeconfig/rest_config.h"
#include "kubectl/commands/rest.h"
#include "kubectl/commands/session.h"
#include "kubectl/commands/streaming/commands.h"
#include "kubectl/commands/streaming/interrupt.h"
#include "kubectl/commands/streaming/port_spec.h"
#include "kubectl/commands/streaming/proxy_filter.h"
#include "lib/base/strings.h"
#include "lib/http/dial.h"
#include "lib/http/proxy.h"
#include "lib/http/server.h"

namespace skerry::kubectl {
namespace {

constexpr size_t kMaxServedFile = 64 << 20;

std::vector<Flag> flags_proxy() {
  using enum FlagType;
  return {
      {"accept-hosts", 0, kString, "^localhost$,^127\\.0\\.0\\.1$,^\\[::1\\]$",
       "Serve only requests whose Host header matches one of these regular expressions, separated by commas."},
      {"accept-paths", 0, kString, "^.*",
       "Serve only paths that match one of these regular expressions, separated by commas."},
      {"address", 0, kString, "127.0.0.1", "Local IP address to accept connections on."},
      {"api-prefix", 0, kString, "/", "Local path below which the API appears."},
      {"append-server-path", 0, kBool, "false",
       "If the server's URL in the kubeconfig has a path, put it before the path of each request."},
      {"disable-filter", 0, kBool, "false",
       "Turn off the --accept and --reject checks. Any web page that you open may then be able to use your "
       "credentials."},
      {"keepalive", 0, kDuration, "0s", "Accepted for compatibility: it has no effect."},
      {"port", 'p', kInt, "8001", "Local TCP port. 0 lets the system choose."},
      {"reject-methods", 0, kString, "^$",
       "Refuse HTTP methods that match one of these regular expressions, separated by commas."},
      {"reject-paths", 0, kString, "^/api/.*/pods/.*/exec,^/api/.*/pods/.*/attach",
       "Refuse paths that match one of these regular expressions, whatever --accept-paths allows."},
      {"unix-socket", 'u', kString, "", "Listen on this Unix socket instead of a TCP port."},
      {"www", 'w', kString, "", "Directory of files to serve beside the API."},
      {"www-prefix", 'P', kString, "/static/", "Local path below which the files of --www appear."},
  };
}

std::string with_slashes(std::string prefix) {
  if (prefix.empty() || prefix[0] != '/') prefix.insert(0, "/");
  if (prefix.back() != '/') prefix += '/';
  return prefix;
}

std::string type_of_file(const std::string& path) {
  static constexpr std::pair<const char*, const char*> kTypes[] = {{".html", "text/html; charset=utf-8"},
                                                                   {".htm", "text/html; charset=utf-8"},
                                                                   {".css", "text/css; charset=utf-8"},
                                                                   {".js", "text/javascript; charset=utf-8"},
                                                                   {".json", "application/json"},
                                                                   {".svg", "image/svg+xml"},
                                                                   {".png", "image/png"},
                                                                   {".jpg", "image/jpeg"},
                                                                   {".gif", "image/gif"},
                                                                   {".txt", "text/plain; charset=utf-8"}};
  for (auto [suffix, type] : kTypes) {
    if (ends_with(path, suffix)) return type;
  }
  return "application/octet-stream";
}

// A file below `folder`; a folder's index.html. Nothing else.
void serve_file(const std::string& folder, const std::string& rest, http::ResponseWriter& writer) {
  auto missing = [&] { writer.send(404, "text/plain; charset=utf-8", std::string("404 page not found\n")); };
  for (std::string_view part : split(rest, '/')) {
    if (part == ".." || part.find('\0') != part.npos) return missing();
  }
  std::string path = folder + "/" + rest;
  struct stat info {};
  if (::stat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode)) path += "/index.html";
  if (::stat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode) || static_cast<size_t>(info.st_size) > kMaxServedFile)
    return missing();
  std::ifstream file(path, std::ios::binary);
  if (!file) return missing();
  writer.send(200, type_of_file(path), std::string(std::istreambuf_iterator<char>(file), {}));
}

class ApiProxy {
 public:
  static Result<ApiProxy> make(Session& session) {
    ApiProxy proxy;
    proxy.rest_ = TRY(session.rest());
    const auto& config = proxy.rest_->config();
    if (!config.proxy.empty())
      return plain_error("kubectl proxy cannot reach the server through the proxy " + config.proxy +
                         " that the configuration names");
    proxy.server_ = TRY(http::parse_url(config.server));
    const Flags& f = session.flags;
    proxy.prefix_ = with_slashes(f.text("api-prefix"));
    if (f.boolean("append-server-path")) {
      proxy.server_path_ = proxy.server_.target.substr(0, proxy.server_.target.find('?'));
      while (!proxy.server_path_.empty() && proxy.server_path_.back() == '/') proxy.server_path_.pop_back();
    }
    proxy.www_ = f.text("www");
    proxy.www_prefix_ = with_slashes(f.text("www-prefix"));
    if (f.boolean("disable-filter")) return proxy;
    ProxyFilter::Rules rules{f.text("accept-hosts"), f.text("accept-paths"), f.text("reject-paths"),
                             f.text("reject-methods")};
    proxy.filter_ = TRY(ProxyFilter::parse(rules));
    return proxy;
  }

  void handle(const http::Request& request, http::ResponseWriter& writer) const {
    if (!www_.empty() && starts_with(request.path, www_prefix_))
      return serve_file(www_, request.path.substr(www_prefix_.size()), writer);
    bool below = starts_with(request.raw_path, prefix_) || request.raw_path + "/" == prefix_;
    if (!below) return writer.send(404, "text/plain; charset=utf-8", std::string("404 page not found\n"));
    std::string path = request.raw_path.size() < prefix_.size() ? "/" : request.raw_path.substr(prefix_.size() - 1);
    std::string decoded = url_decode(path).value_or(path);
    if (filter_ && !filter_->accepts(std::string(request.headers.get("Host")), request.method, decoded)) {
      return writer.send(403, "text/plain; charset=utf-8", std::string("Forbidden\n"));
    }
    auto access = rest_->access();
    if (!access) return writer.send(502, "text/plain; charset=utf-8", access.error().message + "\n");
    http::Upstream upstream{.host = server_.host, .port = server_.port};
    if (server_.tls) upstream.tls = access->tls;
    http::ProxyOptions options;
    options.target = server_path_ + path + (request.raw_query.empty() ? "" : "?" + request.raw_query);
    options.host_header = server_.host_header();
    options.set_headers = access->headers;
    // Whoever talks to us is us; what it says of itself is not passed on. Origins belong to the local address.
    options.remove_headers = {"Authorization", "Origin", "Cookie"};
    http::proxy(request, writer, upstream, std::move(options));
  }

 private:
  RestClient* rest_ = nullptr;
  http::UrlParts server_;
  std::string server_path_, prefix_, www_, www_prefix_;
  std::optional<ProxyFilter> filter_;
};

// Why nothing listens, in kubectl's words: "listen tcp 127.0.0.1:8001: bind: address already in use".
Error not_listening(const Error& cause, const std::string& where) {
  auto colon = cause.message.rfind(": ");
  if (!starts_with(cause.message, "listen on ") || colon == std::string::npos) return plain_error(cause.message);
  return plain_error("listen " + where + ": bind: " + to_lower(cause.message.substr(colon + 2)));
}

Result<int> run_proxy(Session& session) {
  const Flags& f = session.flags;
  std::string path = f.text("unix-socket");
  if (f.changed("port") && !path.empty() && f.number("port") != 8001)
    return plain_error("cannot set --unix-socket and --port at the same time");
  if (f.number("port") < 0 || f.number("port") > 65535)
    return plain_error("listen tcp: address " + std::to_string(f.number("port")) + ": invalid port");
  struct stat info {};
  if (!f.text("www").empty() && ::stat(f.text("www").c_str(), &info) != 0)
    session.warn("Failed to stat static file directory " + f.text("www") + ": no such file or directory");
  else if (!f.text("www").empty() && !S_ISDIR(info.st_mode))
    session.warn("Static file directory " + f.text("www") + " is not a directory");
  if (f.boolean("disable-filter") && path.empty())
    session.err << "Request filter disabled, your proxy is vulnerable to XSRF attacks, please be cautious\n"
                << std::flush;

  Interrupt interrupt;
  ApiProxy proxy = TRY(ApiProxy::make(session));
  http::ServerOptions options;
  options.address = f.text("address") == "localhost" ? "127.0.0.1" : f.text("address");
  options.port = static_cast<uint16_t>(f.number("port"));
  options.unix_path = path;
  http::Server server(
      options, [&](const http::Request& request, http::ResponseWriter& writer) { proxy.handle(request, writer); });
  if (auto started = server.start(); !started)
    return not_listening(started.error(),
                         path.empty() ? "tcp " + join_host_port(options.address, options.port) : "unix " + path);
  session.out << "Starting to serve on " << (path.empty() ? join_host_port(options.address, server.port()) : path)
              << '\n'
              << std::flush;
  interrupt.wait();
  server.stop();
  if (!path.empty()) ::unlink(path.c_str());
  return 130;
}

}  // namespace

const Command kProxy{
    .use = "proxy [--port=PORT] [--www=static-dir] [--www-prefix=prefix] [--api-prefix=prefix]",
    .brief = "Serve the API on a local port, with your credentials",
    .text =
        "Accept plain HTTP requests on a local port and pass them to the API server with the kubeconfig's credentials, "
        "so that a browser or curl needs none. With --www, a directory of files is served from the same port.",
    .examples =
        "  # Then: curl localhost:8001/version\n"
        "  kubectl proxy\n\n"
        "  # Allow reading only, on a port that the system chooses\n"
        "  kubectl proxy --port=0 --reject-methods='^(POST|PUT|PATCH|DELETE)$'\n\n"
        "  # Serve a web page that calls the API\n"
        "  kubectl proxy --www=dashboard --www-prefix=/ui/\n",
    .flags = flags_proxy,
    .run = run_proxy,
};

}  // namespace skerry::kubectl
