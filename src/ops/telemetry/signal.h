// The kinds of telemetry. Each has its own order in the queue.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace skerry::telemetry {

// kAlerts are the events of the type Warning. kSamples are scraped, and kMetrics come from applications by OTLP.
enum class Signal : uint8_t { kAlerts, kEvents, kLogs, kTraces, kMetrics, kSamples };
inline constexpr std::array kSignals{Signal::kAlerts, Signal::kEvents,  Signal::kLogs,
                                     Signal::kTraces, Signal::kMetrics, Signal::kSamples};

// These names are in file names, metrics and the hub's protocol.
inline std::string name_of(Signal signal) {
  constexpr std::array kNames{"alerts", "events", "logs", "traces", "metrics", "samples"};
  return kNames.at(static_cast<size_t>(signal));
}

// Not for kSamples, which are sent by remote write.
inline std::string otlp_path(Signal signal) {
  return "/v1/" + name_of(signal < Signal::kLogs ? Signal::kLogs : signal);
}

template <class T>
struct PerSignal {
  std::array<T, kSignals.size()> all{};
  T& operator[](Signal signal) { return all.at(static_cast<size_t>(signal)); }
  const T& operator[](Signal signal) const { return all.at(static_cast<size_t>(signal)); }
};

using Labels = std::map<std::string, std::string>;

// Labels make a request grow, so one of many tiny items could otherwise take far more memory than it has bytes.
inline constexpr size_t kMaxLabeledBytes = 8 << 20;

// A protobuf request of OTLP or remote write. Two of one signal, one after the other, are a valid request too.
struct Message {
  std::string bytes{};
  uint32_t items = 0;  // log records, spans, data points or samples
};

}  // namespace skerry::telemetry
