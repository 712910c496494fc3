#include "node/kubelet/kubelet_server.h"

#include <algorithm>
#include <list>

#include "kube/api/request.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/http/socket_stream.h"
#include "lib/http/websocket.h"
#include "lib/os/files.h"
#include "node/kubelet/kubelet_access.h"
#include "node/kubelet/log_reader.h"
#include "node/kubelet/node_logs.h"
#include "node/kubelet/stats/reports.h"
#include "node/kubelet/streaming/port_forward.h"
#include "node/kubelet/streaming/remote_client.h"
#include "node/kubelet/streaming/remote_session.h"

namespace skerry::agent {
namespace {

constexpr size_t kMaxSessions = 500;  // threads: execs, attaches, log readers, dials at once
constexpr size_t kLogAhead = 256 << 10;

void send_error(http::ResponseWriter& writer, const Error& error) {
  writer.send(error.http_code(), "application/json", json::dump(api::status_json(error)));
}

bool flag(const http::Query& query, std::initializer_list<const char*> names) {
  return std::ranges::any_of(names, [&](const char* name) { return query.flag(name); });
}

// Threads of sessions; each is joined.
class Sessions {
 public:
  ~Sessions() { stop(); }

  bool run(std::function<void()> work) {
    const MutexLock lock(mutex_);
    reap();
    if (stopping_ || threads_.size() >= kMaxSessions) return false;
    Entry& entry = threads_.emplace_back();
    entry.thread = Thread("session", [&entry, this, work = std::move(work)]() mutable {
      try {
        work();
      } catch (const std::exception& e) {
        LOG_ERROR("kubelet", "session: " << e.what());
      }
      work = nullptr;
      const MutexLock lock(mutex_);
      entry.done = true;
    });
    return true;
  }
  bool stopping() {
    const MutexLock lock(mutex_);
    return stopping_;
  }
  void begin_stop() {
    const MutexLock lock(mutex_);
    stopping_ = true;
  }
  void stop() {
    std::list<Entry> threads;
    {
      const MutexLock lock(mutex_);
      stopping_ = true;
      threads.swap(threads_);
    }
    for (Entry& entry : threads) entry.thread.join();
  }

 private:
  struct Entry {
    Thread thread;
    bool done = false;
  };
  void reap() REQUIRES_LOCK(mutex_) {
    for (auto it = threads_.begin(); it != threads_.end();) {
      if (!it->done) {
        ++it;
        continue;
      }
      it->thread.join();
      it = threads_.erase(it);
    }
  }
  Mutex mutex_;
  std::list<Entry> threads_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false;
};

// /<what>/<ns>/<pod>[/<uid>][/<container>]
struct Target {
  std::string ns, pod, uid, container;
};

Result<Target> parse_target(const std::vector<std::string>& parts, bool with_container) {
  size_t least = with_container ? 4 : 3;
  if (parts.size() != least && parts.size() != least + 1) return Error(Reason::kNotFound, "404 page not found");
  Target target{parts[1], parts[2], parts.size() > least ? parts[3] : "", with_container ? parts.back() : ""};
  return target;
}

// Authorization and routing both go by these, so that no spelling of a path means different things to them.
std::vector<std::string> path_segments(const http::Request& request) {
  std::vector<std::string> parts;
  for (std::string_view part : split(request.raw_path, '/'))
    if (!part.empty()) parts.push_back(url_decode(part).value_or(std::string(part)));
  return parts;
}

Error busy() { return Error(Reason::kServiceUnavailable, "too many sessions on this node, or it is shutting down"); }

}  // namespace

struct KubeletServer::Impl {
  KubeletApi& api;
  runtime::Runtime& runtime;
  const Clock& clock;
  const KubeletRoutes routes;
  std::string checkpoint_dir, log_dir;
  Sessions sessions;
  std::unique_ptr<http::Server> server;

  Impl(KubeletApi& a, runtime::Runtime& r, const Clock& c, KubeletRoutes added)
      : api(a), runtime(r), clock(c), routes(std::move(added)) {}

  void handle(const http::Request& request, http::ResponseWriter& writer) {
    // One lookup serves both steps, because a route may be enabled or disabled in between.
    const KubeletRoute* added = routes.find(request.path);
    if (auto allowed = authorize(request, added); !allowed) return send_error(writer, allowed.error());
    if (auto status = route(request, writer, added); !status && !writer.answered()) send_error(writer, status.error());
  }

  Status authorize(const http::Request& request, const KubeletRoute* added) {
    if (added && added->authorize) return added->authorize(request);
    if (!request.peer || !request.peer->verified) return authorize_token(request);
    const auto& peer = *request.peer;
    if (peer.common_name == "kube-apiserver-kubelet-client") return {};
    if (request.path == "/healthz") return {};
    return Error(Reason::kForbidden, "Forbidden (user=" + peer.common_name + ", verb=" + to_lower(request.method) +
                                         ", resource=nodes, subresource=proxy)");
  }

  Status authorize_token(const http::Request& request) {
    constexpr std::string_view scheme = "Bearer ";
    const std::string_view header = request.headers.get("Authorization");
    if (!http::equal_ignoring_case(header.substr(0, scheme.size()), scheme))
      return Error(Reason::kUnauthorized, "Unauthorized");
    const std::string token(trim(header.substr(scheme.size())));
    const RequiredAccess required = required_access(request.method, path_segments(request));
    Status allowed = Error(Reason::kForbidden, "Forbidden");
    for (const std::string& subresource : required.subresources) {
      allowed = api.may_access(token, required.verb, subresource);
      if (allowed || !allowed.error().is(Reason::kForbidden)) break;
    }
    return allowed;
  }

  Status route(const http::Request& request, http::ResponseWriter& writer, const KubeletRoute* added) {
    if (added && added->authorize) return added->handle(request, writer);
    const std::vector<std::string> parts = path_segments(request);
    std::string what = parts.empty() ? "" : parts[0];
    bool get = request.method == "GET", post = request.method == "POST";
    if (!get && !post)
      return Error(Reason::kMethodNotAllowed, "the server does not allow this method on the requested resource");
    if (what == "containerLogs" && get) return logs(request, writer, TRY(parse_target(parts, true)));
    if (what == "checkpoint" && post) return checkpoint(request, writer, TRY(parse_target(parts, true)));
    if (what == "exec") return exec(request, writer, TRY(parse_target(parts, true)));
    if (what == "attach") return attach(request, writer, TRY(parse_target(parts, true)));
    if (what == "portForward") return port_forward(request, writer, TRY(parse_target(parts, false)));
    if (what == "run" && post) return run(request, writer, TRY(parse_target(parts, true)));
    if (what == "logs" && get && !log_dir.empty()) return node_logs(request, writer, std::span(parts).subspan(1));
    if (what == "runningpods" && parts.size() == 1)
      return writer.send(200, "application/json",
                         json::dump(running_pods_report(runtime.list_sandboxes(), runtime.list_containers()))),
             Status();
    if (request.path == "/pods" || request.path == "/pods/")
      return writer.send(200, "application/json", json::dump(api.pods())), Status();
    if (added) return added->handle(request, writer);
    Measured measured = TRY(api.measure(request.path, request.query()));
    return writer.send(measured.code, measured.content_type, std::move(measured.body)), Status();
  }

  // The container, which must be running.
  Result<ContainerRef> running_container(const Target& target) {
    ContainerRef ref = TRY(api.find_container(target.ns, target.pod, target.container, target.uid));
    if (ref.container_id.empty() || !ref.running) {
      return Error(Reason::kInternalError, "container not found (\"" + target.container + "\")");
    }
    return ref;
  }

  // Refuses a session before it begins as Kubernetes does: to clients of the newest protocol on the error channel, to
  // all others as plain text, before which they put "unable to upgrade connection: " themselves.
  static Status refuse(const http::Request& request, http::ResponseWriter& writer, const RemoteOptions& options,
                       const Error& error) {
    auto offered = request.headers.tokens("Sec-WebSocket-Protocol");
    if (http::WebSocket::wanted(request) &&
        std::find(offered.begin(), offered.end(), "v5.channel.k8s.io") != offered.end()) {
      auto client = TRY(RemoteClient::accept(request, writer, options, {}));
      client->finish(failure_status(error, "unable to upgrade connection"));
      return {};
    }
    writer.send(error.http_code(), "text/plain; charset=utf-8", error.message);
    return {};
  }

  static Result<RemoteOptions> remote_options(const http::Query& query) {
    RemoteOptions options{flag(query, {"input", "stdin"}), flag(query, {"output", "stdout"}),
                          flag(query, {"error", "stderr"}), flag(query, {"tty"})};
    if (options.tty) options.err = false;  // a terminal has one output
    if (!options.in && !options.out && !options.err) {
      return Error(Reason::kBadRequest, "you must specify at least 1 of stdin, stdout, stderr");
    }
    return options;
  }

  Status exec(const http::Request& request, http::ResponseWriter& writer, const Target& target) {
    http::Query query = request.query();
    auto command = query.all("command");
    if (command.empty()) return Error(Reason::kBadRequest, "you must specify a command to run");
    RemoteOptions options = TRY(remote_options(query));
    if (const KubeletApi::OpenCopy open = api.find_holder(target.ns, target.pod))
      return remote(
          request, writer, options, "error copying volumes",
          [open, command](runtime::TerminalSize) { return open(command); },
          [command](int code) { return exit_status(code, command); });
    auto ref = running_container(target);
    if (!ref) return refuse(request, writer, options, ref.error());
    return remote(
        request, writer, options, "error executing command in container",
        [this, id = ref->container_id, command, options](runtime::TerminalSize size) {
          return runtime.exec(id, command, options.in, options.out, options.err, options.tty, size);
        },
        [command](int code) { return exit_status(code, command); });
  }

  Status attach(const http::Request& request, http::ResponseWriter& writer, const Target& target) {
    RemoteOptions options = TRY(remote_options(request.query()));
    auto ref = running_container(target);
    if (!ref) return refuse(request, writer, options, ref.error());
    return remote(
        request, writer, options, "error attaching to container",
        [this, id = ref->container_id, in = options.in && ref->stdin_open, options](runtime::TerminalSize) {
          return runtime.attach(id, in, options.out, options.err);
        },
        [](int) { return exit_status(0, {}); });
  }

  Status remote(const http::Request& request, http::ResponseWriter& writer, const RemoteOptions& options,
                const char* failure, RemoteSession::Open open, std::function<Json(int)> status) {
    if (sessions.stopping()) return busy();
    auto session = std::make_shared<RemoteSession>();
    auto client = TRY(RemoteClient::accept(request, writer, options, session->callbacks()));
    session->set_client(client);
    bool started = sessions.run([session, open = std::move(open), status = std::move(status), failure,
                                 tty = options.tty] { session->run(open, status, failure, tty); });
    if (!started) client->finish(failure_status(busy(), failure));
    return {};
  }

  Status port_forward(const http::Request& request, http::ResponseWriter& writer, const Target& target) {
    auto found = api.find_sandbox(target.ns, target.pod, target.uid);
    if (!found)
      return writer.send(found.error().http_code(), "text/plain; charset=utf-8", found.error().message), Status();
    const std::string sandbox = std::move(*found);
    return serve_port_forward(request, writer,
                              {.dial = [this, sandbox](uint16_t port) { return runtime.dial(sandbox, port); },
                               .run = [this](std::function<void()> work) { return sessions.run(std::move(work)); }});
  }

  Status run(const http::Request& request, http::ResponseWriter& writer, const Target& target) {
    std::string text = request.query().get("cmd");
    std::vector<std::string> command;
    for (std::string_view word : split(text, ' ')) {
      if (!word.empty()) command.emplace_back(word);
    }
    if (command.empty()) return Error(Reason::kBadRequest, "you must specify a command to run");
    ContainerRef ref = TRY(running_container(target));
    auto result = TRY(runtime.exec_sync(ref.container_id, command, std::chrono::seconds(60)));
    std::string out = result.out + result.err;
    if (result.exit_code != 0) {
      return Error(Reason::kInternalError,
                   "command '" + text + "' exited with " + std::to_string(result.exit_code) + ": " + out);
    }
    writer.send(200, "text/plain; charset=utf-8", std::move(out));
    return {};
  }

  Status checkpoint(const http::Request& request, http::ResponseWriter& writer, const Target& target) {
    const auto ref = api.find_container(target.ns, target.pod, target.container, target.uid);
    if (!ref) return Error(Reason::kNotFound, ref.error().message);
    const http::Query query = request.query();
    const int64_t timeout = query.has("timeout") ? parse_int(query.get("timeout")).value_or(-1) : 0;
    if (timeout < 0 || timeout > 3600) return Error(Reason::kBadRequest, "cannot parse value of timeout parameter");
    TRY(os::make_dirs(checkpoint_dir, 0700));
    const std::string archive = checkpoint_dir + "/checkpoint-" + target.pod + "_" + target.ns + "-" +
                                target.container + "-" + format_rfc3339(clock.now()) + ".tar";
    if (Status taken = runtime.checkpoint_container(ref->container_id, archive, seconds(timeout ? timeout : 120));
        !taken)
      return internal_error("checkpointing of " + join({target.ns, target.pod, target.container}, "/") + " failed (" +
                            taken.error().message + ")");
    writer.send(200, "application/json", json::dump({{"items", Json::array({archive})}}));
    return {};
  }

  Result<LogOptions> log_options(const http::Query& query) const {
    LogOptions options;
    options.follow = flag(query, {"follow"});
    options.timestamps = flag(query, {"timestamps"});
    options.stream = query.get("stream");
    auto number = [&](const char* name, std::optional<int64_t>& to, int64_t least) -> Status {
      if (!query.has(name)) return {};
      auto value = parse_int(query.get(name));
      if (!value || *value < least)
        return Error(Reason::kBadRequest,
                     std::string("invalid ") + name + ": must be an integer of at least " + std::to_string(least));
      to = *value;
      return {};
    };
    std::optional<int64_t> since_seconds;
    TRY(number("tailLines", options.tail_lines, 0));
    TRY(number("limitBytes", options.limit_bytes, 1));
    TRY(number("sinceSeconds", since_seconds, 1));
    if (since_seconds)
      options.since = clock.now() - std::chrono::seconds(std::min<int64_t>(*since_seconds, int64_t{1} << 31));
    if (query.has("sinceTime")) {
      options.since = parse_rfc3339(query.get("sinceTime"));
      if (!options.since) return Error(Reason::kBadRequest, "invalid sinceTime");
    }
    return options;
  }

  // Who reads a log: a plain response, or a WebSocket that gets it in messages.
  struct LogClient {
    LogSink write;
    std::function<bool()> closed;
    std::function<void()> finish, abort;
  };
  static Result<LogClient> log_client(const http::Request& request, http::ResponseWriter& writer) {
    if (!http::WebSocket::wanted(request)) {
      auto stream = writer.stream(200, "text/plain");
      return LogClient{[stream](std::string_view text) {
                         return stream->write(std::string(text)) && stream->wait_pending_at_most(kLogAhead);
                       },
                       [stream] { return stream->closed(); }, [stream] { stream->finish(); },
                       [stream] { stream->abort(); }};
    }
    auto socket = TRY(http::WebSocket::accept(request, writer, {"", "binary.k8s.io", "base64.binary.k8s.io"}));
    socket->start({});
    auto write = [socket](std::string_view text) {
      bool sent = socket->protocol() == "base64.binary.k8s.io"
                      ? socket->send(http::WsOpcode::kText, base64_encode(text))
                      : socket->send(http::WsOpcode::kBinary, text);
      return sent && socket->stream().wait_pending_at_most(kLogAhead);
    };
    return LogClient{write, [socket] { return socket->stream().closed(); }, [socket] { socket->close(); },
                     [socket] { socket->stream().abort(); }};
  }

  Status logs(const http::Request& request, http::ResponseWriter& writer, const Target& target) {
    http::Query query = request.query();
    LogOptions options = TRY(log_options(query));
    ContainerRef ref = TRY(api.find_container(target.ns, target.pod, target.container, target.uid));
    // As in Kubernetes, the last run's log is shown until the next run has started.
    const bool has_no_log_yet = ref.awaits_start && !log_exists(ref.log_directory, ref.attempt);
    const bool previous = flag(query, {"previous"}) || (has_no_log_yet && ref.attempt > 0);
    if (previous && (ref.attempt == 0 || !log_exists(ref.log_directory, ref.attempt - 1))) {
      return Error(Reason::kBadRequest, "previous terminated container \"" + target.container + "\" in pod \"" +
                                            target.pod + "\" not found");
    }
    if (!previous && (ref.container_id.empty() || has_no_log_yet)) {
      return Error(Reason::kBadRequest, "container \"" + target.container + "\" in pod \"" + target.pod +
                                            "\" is waiting to start: ContainerCreating");
    }
    uint32_t attempt = previous ? ref.attempt - 1 : ref.attempt;
    std::string id = ref.container_id;
    if (previous) options.follow = false;
    if (!log_exists(ref.log_directory, attempt)) {
      return Error(Reason::kNotFound, "unable to retrieve container logs for container \"" + target.container +
                                          "\": the log file does not exist");
    }
    if (sessions.stopping()) return busy();
    LogClient client = TRY(log_client(request, writer));
    bool started = sessions.run([this, client, options, directory = ref.log_directory, attempt, id] {
      auto alive = [&] {
        if (client.closed() || sessions.stopping()) return false;
        auto info = runtime.container(id);
        return info && info->state != runtime::ContainerState::kExited;
      };
      if (auto status = read_log(directory, attempt, options, client.write, alive); !status) {
        LOG_WARN("kubelet", "reading " << directory << "/" << attempt << ".log: " << status.error().message);
      }
      client.finish();
    });
    if (!started) client.abort();
    return {};
  }

  Status node_logs(const http::Request& request, http::ResponseWriter& writer, std::span<const std::string> path) {
    if (request.query().has("query"))
      return Error(Reason::kBadRequest, "log queries are not supported: name a file in the path instead");
    const auto log = std::make_shared<NodeLog>(TRY(open_node_log(log_dir, path)));
    if (log->file.get() < 0) return writer.send(200, "text/html; charset=utf-8", std::move(log->listing)), Status();
    if (sessions.stopping()) return busy();
    const LogClient client = TRY(log_client(request, writer));
    const bool started = sessions.run([client, log] {
      if (copy_node_log(log->file, client.write)) client.finish();
      else client.abort();
    });
    if (!started) client.abort();
    return {};
  }
};

KubeletServer::KubeletServer(KubeletServerOptions options, KubeletRoutes routes, KubeletApi& api,
                             runtime::Runtime& runtime, const Clock& clock)
    : impl_(std::make_unique<Impl>(api, runtime, clock, std::move(routes))) {
  impl_->checkpoint_dir = options.checkpoint_dir;
  impl_->log_dir = options.log_dir;
  http::ServerOptions server;
  server.address = options.address;
  server.port = options.port;
  server.tls = std::move(options.tls);
  server.max_threads = 4;
  server.max_connections = 4000;
  server.write_timeout = http::SocketStream::kRelayTimeout;  // The API server has the shorter one for its client.
  server.max_waiting_bytes = 32 << 20;                       // A route may accept bodies from unauthenticated clients.
  server.error_body = [](int status, std::string_view message) {
    Error error(Reason::kUnknown, std::string(message));
    error.code = status;
    return std::pair<std::string, std::string>("application/json", json::dump(api::status_json(error)));
  };
  auto* impl = impl_.get();
  server.gate = [impl](const http::Request& request, http::ResponseWriter& writer) {
    auto allowed = impl->authorize(request, impl->routes.find(request.path));
    if (!allowed) send_error(writer, allowed.error());
    return allowed.has_value();
  };
  impl_->server = std::make_unique<http::Server>(
      std::move(server),
      [impl](const http::Request& request, http::ResponseWriter& writer) { impl->handle(request, writer); });
}

KubeletServer::~KubeletServer() { stop(); }

Status KubeletServer::start() { return impl_->server->start(); }
uint16_t KubeletServer::port() const { return impl_->server->port(); }
Status KubeletServer::reload_tls(const http::ServerTls& tls) { return impl_->server->reload_tls(tls); }

Status KubeletServer::serve_trusted(const http::Request& request, http::ResponseWriter& writer) {
  return impl_->route(request, writer, impl_->routes.find(request.path));
}

void KubeletServer::stop() {
  impl_->sessions.begin_stop();
  impl_->server->stop();  // ends every connection, and with it what waits for one
  impl_->sessions.stop();
}

}  // namespace skerry::agent
