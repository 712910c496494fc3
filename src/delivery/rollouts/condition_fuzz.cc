// A condition with arguments in it, and after the first line what a Prometheus answers.
#include "delivery/rollouts/metric.h"
#include "delivery/rollouts/providers.h"
#include "kube/client/prometheus.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  const std::string_view text(reinterpret_cast<const char*>(data), size), line = text.substr(0, text.find('\n'));
  rollouts::Metric metric;
  metric.success = rollouts::with_arguments(line, {{"a", "1"}}).value_or("true").get<std::string>();
  (void)rollouts::judge(metric, client::prometheus_result(text.substr(line.size())).value_or(Json::array({1})));
  return 0;
}
