#include "ops/telemetry/otlp.h"

#include <algorithm>
#include <cctype>
#include <set>

#include "kube/api/wire.h"
#include "lib/base/user_text.h"

namespace skerry::telemetry {
namespace {

namespace wire = api::wire;

// Logs, traces and metrics share these field numbers.
constexpr uint32_t kResourceItems = 1, kResource = 1, kScopeItems = 2, kItem = 2, kResourceAttribute = 1;
constexpr uint32_t kLogTime = 1, kLogSeverity = 2, kLogBody = 5, kLogAttribute = 6;
constexpr uint32_t kStringValue = 1, kBytesValue = 7;

void put_text_value(std::string& out, uint32_t field, std::string_view text) {
  const bool is_utf8 = find_invalid_utf8(text) == std::string_view::npos;
  wire::put_nested(out, field, [&] { wire::put_bytes(out, is_utf8 ? kStringValue : kBytesValue, text); });
}

void put_attribute(std::string& out, uint32_t field, std::string_view key, std::string_view value) {
  wire::put_nested(out, field, [&] {
    wire::put_bytes(out, 1, key);
    put_text_value(out, 2, value);
  });
}

void copy_field(std::string& out, const wire::Reader& field) {
  if (field.type == wire::kVarint) return wire::put_int(out, field.number, static_cast<int64_t>(field.value));
  if (field.type == wire::kBytes) return wire::put_bytes(out, field.number, field.bytes);
  wire::put_tag(out, field.number, field.type);
  out += field.bytes;
}

// The last one counts, as in every protobuf decoder.
std::string_view bytes_field(std::string_view message, uint32_t number) {
  std::string_view found;
  for (wire::Reader field(message); field.next();)
    if (field.number == number && field.type == wire::kBytes) found = field.bytes;
  return found;
}

// Calls `visit` for each field, and says whether it is the nested message `number`.
template <class Visit>
Status visit_fields(std::string_view message, uint32_t number, Visit visit) {
  wire::Reader field(message);
  while (field.next()) TRY(visit(field, field.number == number && field.type == wire::kBytes));
  return field.ok() ? Status() : Error(Reason::kBadRequest, "the body is not a protobuf message of OTLP");
}

uint32_t count_data_points(std::string_view metric) {
  uint32_t points = 0;
  for (const uint32_t kind : {5U, 7U, 9U, 10U, 11U})  // gauge, sum, histogram, exponential histogram, summary
    for (wire::Reader field(bytes_field(metric, kind)); field.next();) points += field.number == 1 ? 1 : 0;
  return points;
}

class Rewriter {
 public:
  Rewriter(Signal signal, const Labels& forced, const Labels& defaults)
      : signal_(signal), forced_(forced), defaults_(defaults) {}

  Result<Message> rewrite(std::string_view request) {
    TRY(visit_fields(request, kResourceItems, [&](const wire::Reader& field, bool is_resource) {
      return is_resource ? put_resource_items(field.bytes) : Status();
    }));
    return std::move(out_);
  }

 private:
  Status put_resource_items(std::string_view items) {
    if (out_.bytes.size() > kMaxLabeledBytes)
      return Error(Reason::kRequestEntityTooLarge, "the request has too many resources");
    std::string resource, rest;
    TRY(visit_fields(items, kScopeItems, [&](const wire::Reader& field, bool is_scope) {
      if (field.number == kResource) resource += field.type == wire::kBytes ? field.bytes : "";
      else copy_field(rest, field);
      return is_scope ? count(field.bytes) : Status();
    }));
    std::string rewritten;
    wire::put_bytes(rewritten, kResource, TRY(rewrite_resource(resource)));
    wire::put_bytes(out_.bytes, kResourceItems, rewritten + rest);
    return {};
  }

  Result<std::string> rewrite_resource(std::string_view resource) const {
    std::string out = encode_resource(forced_);
    std::set<std::string_view> present;
    TRY(visit_fields(resource, kResourceAttribute, [&](const wire::Reader& field, bool is_attribute) {
      const std::string_view key = is_attribute ? bytes_field(field.bytes, 1) : "";
      present.insert(key);
      if (!is_forced(key)) copy_field(out, field);
      return Status();
    }));
    for (const auto& [key, value] : defaults_)
      if (!present.contains(key) && !is_forced(key)) put_attribute(out, kResourceAttribute, key, value);
    return out;
  }

  // Backends turn attributes into labels by replacing their dots.
  bool is_forced(std::string_view key) const {
    const auto plain = [](unsigned char c) { return std::isalnum(c) != 0 ? c : '_'; };
    return std::ranges::any_of(
        forced_, [&](const auto& attribute) { return std::ranges::equal(attribute.first, key, {}, plain, plain); });
  }

  Status count(std::string_view scope) {
    return visit_fields(scope, kItem, [&](const wire::Reader& field, bool is_item) {
      if (is_item) out_.items += signal_ == Signal::kMetrics ? count_data_points(field.bytes) : 1;
      return Status();
    });
  }

  Signal signal_;
  const Labels &forced_, &defaults_;
  Message out_;
};

}  // namespace

std::string encode_resource(const Labels& attributes) {
  std::string out;
  for (const auto& [key, value] : attributes) put_attribute(out, kResourceAttribute, key, value);
  return out;
}

std::string encode_log_attributes(const Labels& attributes) {
  std::string out;
  for (const auto& [key, value] : attributes) put_attribute(out, kLogAttribute, key, value);
  return out;
}

void put_log_record(Message& records, const LogRecord& record) {
  std::string& out = records.bytes;
  wire::put_nested(out, kItem, [&] {
    const auto time = static_cast<uint64_t>(std::chrono::nanoseconds(record.time.time_since_epoch()).count());
    wire::put_tag(out, kLogTime, wire::kFixed64);
    for (unsigned shift = 0; shift < 64; shift += 8) out += static_cast<char>(time >> shift);
    if (record.severity != 0) wire::put_int(out, kLogSeverity, record.severity);
    put_text_value(out, kLogBody, record.body);
    out += record.attributes;
  });
  ++records.items;
}

void put_resource_logs(Message& request, std::string_view resource, const Message& records) {
  if (records.items == 0) return;
  wire::put_nested(request.bytes, kResourceItems, [&] {
    wire::put_bytes(request.bytes, kResource, resource);
    wire::put_bytes(request.bytes, kScopeItems, records.bytes);
  });
  request.items += records.items;
}

Result<Message> with_attributes(Signal signal, std::string_view request, const Labels& forced, const Labels& defaults) {
  return Rewriter(signal, forced, defaults).rewrite(request);
}

PartialSuccess parse_export_response(std::string_view response) {
  const std::string_view partial = bytes_field(response, 1);
  PartialSuccess result{.message = std::string(bytes_field(partial, 2))};
  for (wire::Reader field(partial); field.next();)
    if (field.number == 1 && field.type == wire::kVarint) result.rejected = field.value;
  return result;
}

std::string encode_error(std::string_view message) {
  std::string out;
  wire::put_bytes(out, 2, message);
  return out;
}

std::string parse_error(std::string_view response) { return std::string(bytes_field(response, 2)); }

}  // namespace skerry::telemetry
