#include "ops/telemetry/remote_write.h"

#include "kube/api/wire.h"

namespace skerry::telemetry {
namespace {

namespace wire = api::wire;

constexpr uint32_t kTimeSeries = 1, kLabel = 1, kSample = 2;

template <class PutValue>
void put_time_series(Message& request, std::string_view series, int64_t time_ms, PutValue put_value) {
  std::string& out = request.bytes;
  wire::put_nested(out, kTimeSeries, [&] {
    out += series;
    wire::put_nested(out, kSample, [&] {
      put_value(out);
      wire::put_int(out, 2, time_ms);
    });
  });
  ++request.items;
}

}  // namespace

std::string encode_series(const Labels& labels) {
  std::string out;
  for (const auto& label : labels) {
    if (label.second.empty()) continue;
    wire::put_nested(out, kLabel, [&] {
      wire::put_bytes(out, 1, label.first);
      wire::put_bytes(out, 2, label.second);
    });
  }
  return out;
}

void put_sample(Message& request, std::string_view series, double value, int64_t time_ms) {
  put_time_series(request, series, time_ms, [&](std::string& out) { wire::put_double(out, 1, value); });
}

void put_stale_marker(Message& request, std::string_view series, int64_t time_ms) {
  // It is written as bytes, because an FPU may change a signaling NaN.
  constexpr std::string_view kStaleNaN("\x02\0\0\0\0\0\xf0\x7f", 8);
  put_time_series(request, series, time_ms, [&](std::string& out) {
    wire::put_tag(out, 1, wire::kFixed64);
    out += kStaleNaN;
  });
}

Result<std::string> with_labels(std::string_view request, const Labels& forced) {
  const Error malformed(Reason::kBadRequest, "the body is not a message of remote write");
  std::string out;
  wire::Reader series(request);
  while (series.next()) {
    if (series.number != kTimeSeries || series.type != wire::kBytes) return malformed;
    Labels labels = forced;
    std::string samples;
    for (wire::Reader field(series.bytes); field.next();) {
      if (field.type != wire::kBytes) return malformed;
      if (field.number == kSample) wire::put_bytes(samples, kSample, field.bytes);
      if (field.number != kLabel) continue;
      std::string_view name, value;
      for (wire::Reader part(field.bytes); part.next();) (part.number == 1 ? name : value) = part.bytes;
      labels.emplace(name, value);
    }
    if (samples.empty() || out.size() > kMaxLabeledBytes) return malformed;
    wire::put_bytes(out, kTimeSeries, encode_series(labels) + samples);
  }
  if (!series.ok()) return malformed;
  return out;
}

}  // namespace skerry::telemetry
