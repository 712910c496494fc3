#include "ops/telemetry/receiver.h"

#include "lib/base/url.h"
#include "lib/http/gzip.h"
#include "ops/telemetry/otlp.h"

namespace skerry::telemetry {
namespace {

constexpr size_t kMaxOtlpBytes = 2 << 20;

// A socket for both families has IPv4 addresses in the form ::ffff:a.b.c.d.
IpAddress address_in(const std::string& host_and_port) {
  constexpr std::string_view kMapped = "::ffff:";
  const std::string host = Url::parse("http://" + host_and_port).value_or(Url()).host;
  return IpAddress::parse(host.substr(host.starts_with(kMapped) ? kMapped.size() : 0)).value_or(IpAddress());
}

Result<Signal> signal_of(const http::Request& request) {
  if (request.method != "POST") return Error(Reason::kMethodNotAllowed, "OTLP needs POST");
  if (!request.headers.get("Content-Type").starts_with(kProtobufType))
    return Error(Reason::kUnsupportedMediaType,
                 "only protobuf is supported. Set OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf");
  for (const Signal signal : {Signal::kLogs, Signal::kTraces, Signal::kMetrics})
    if (request.path == otlp_path(signal)) return signal;
  return Error(Reason::kNotFound, "the paths are /v1/logs, /v1/traces and /v1/metrics");
}

Status accept(Pipeline& pipeline, const http::Request& request, const Labels& sender) {
  const Signal signal = TRY(signal_of(request));
  const std::string_view encoding = request.headers.get("Content-Encoding");
  if (!encoding.empty() && encoding != "gzip" && encoding != "identity")
    return Error(Reason::kUnsupportedMediaType, "the only supported Content-Encoding is gzip");
  const std::string body = encoding == "gzip" ? TRY(http::gunzip(request.body, kMaxOtlpBytes)) : request.body;
  const Message message = TRY(with_attributes(signal, body, sender, pipeline.settings().labels));
  Status stored = pipeline.push(signal, message);
  if (stored) stored = pipeline.queue().sync();
  if (stored || stored.error().is(Reason::kRequestEntityTooLarge)) return stored;
  return Error(Reason::kServiceUnavailable, "the node cannot write its queue");
}

// Clients do not repeat such a request.
void count_too_large(Pipeline& pipeline, const http::Request& request) {
  if (const Result<Signal> signal = signal_of(request))
    pipeline.queue().count_dropped(*signal, 1, "an application has sent too large a request");
}

}  // namespace

std::unique_ptr<http::Server> make_receiver(Pipeline& pipeline, std::string address, const std::string& node,
                                            FindSender find_sender) {
  const auto sender_of = [node, find_sender = std::move(find_sender)](const http::Request& request) -> Result<Labels> {
    const IpAddress remote = address_in(request.remote_address);
    if (remote && remote == address_in(request.local_address)) return Labels{{"k8s.node.name", node}};
    if (std::optional<Labels> pod = find_sender(remote)) return std::move(*pod);
    return Error(Reason::kForbidden, "a node accepts OTLP only from its own pods");
  };
  const auto answer = [](http::ResponseWriter& writer, const Status& outcome) {
    writer.send(outcome ? 200 : outcome.error().http_code(), kProtobufType,
                outcome ? "" : encode_error(outcome.error().message));
  };
  http::ServerOptions options{.address = std::move(address), .port = pipeline.settings().otlp_port, .max_threads = 2};
  options.max_connections = 1000;
  options.max_body_bytes = kMaxOtlpBytes;
  options.max_waiting_bytes = 8 * kMaxOtlpBytes;
  options.refused = [&pipeline, sender_of](const http::Request& request, int status) {
    if (status == 413 && sender_of(request)) count_too_large(pipeline, request);
  };
  options.gate = [sender_of, answer](http::Request& request, http::ResponseWriter& writer) {
    if (const Result<Labels> sender = sender_of(request); !sender) answer(writer, sender.error());
    return !writer.answered();
  };
  return std::make_unique<http::Server>(
      options, [&pipeline, sender_of, answer](const http::Request& request, http::ResponseWriter& writer) {
        const Result<Labels> sender = sender_of(request);
        const Status accepted = sender ? accept(pipeline, request, *sender) : sender.error();
        if (!accepted && accepted.error().is(Reason::kRequestEntityTooLarge)) count_too_large(pipeline, request);
        answer(writer, accepted);
      });
}

}  // namespace skerry::telemetry
