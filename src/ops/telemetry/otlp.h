// The parts of OTLP's protobuf messages that Skerry writes, changes or reads. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "ops/telemetry/signal.h"

namespace skerry::telemetry {

// The Content-Type of OTLP, and of Prometheus' remote write.
inline constexpr char kProtobufType[] = "application/x-protobuf";

// The content of a Resource.
std::string encode_resource(const Labels& attributes);

struct LogRecord {
  WallTime time{};
  std::string_view body{};  // If it is not UTF-8, it is sent as bytes.
  int severity = 0;
  std::string_view attributes{};  // from encode_log_attributes()
};
std::string encode_log_attributes(const Labels& attributes);
// Appends to `records`, which is for put_resource_logs().
void put_log_record(Message& records, const LogRecord& record);
void put_resource_logs(Message& request, std::string_view resource, const Message& records);

// Returns an export request in which each resource has `forced`, and those of `defaults` that it lacked. It counts the
// items. BadRequest if the request is malformed down to them.
Result<Message> with_attributes(Signal signal, std::string_view request, const Labels& forced, const Labels& defaults);

struct PartialSuccess {
  uint64_t rejected = 0;
  std::string message{};
};
PartialSuccess parse_export_response(std::string_view response);
// A google.rpc.Status, which is the body of an error.
std::string encode_error(std::string_view message);
std::string parse_error(std::string_view response);

}  // namespace skerry::telemetry
