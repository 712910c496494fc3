#include "ops/telemetry/scraper.h"

#include <algorithm>

#include "lib/base/known_time.h"
#include "ops/telemetry/scrape_request.h"

namespace skerry::telemetry {
namespace {

constexpr size_t kScrapesAtOnce = 16;
constexpr milliseconds kAskForTurnAgain{200};
// A pod that is starting fails once or twice.
constexpr int kFailedScrapesToReport = 3;
constexpr std::chrono::minutes kReportAgain{30};  // An Event expires after an hour.
constexpr seconds kLongestConversion{10};

}  // namespace

Scraper::Scraper(client::AddOnContext& context, Pipeline& pipeline, client::EventRecorder& events)
    : context_(context),
      pipeline_(pipeline),
      events_(events),
      turns_(kScrapesAtOnce),
      queue_("scraper", *this, context.executor, kScrapesAtOnce) {}

void Scraper::stop() {
  stopped_ = true;
  queue_.stop();
}

void Scraper::set_targets(Targets targets) {
  const Targets before = std::exchange(*targets_.lock(), targets);
  for (const auto& [key, target] : before)
    if (!targets.contains(key)) queue_.enqueue(key);
  for (const auto& [key, target] : targets)
    if (const auto old = before.find(key);
        old == before.end() || old->second->target.endpoint->interval != target->target.endpoint->interval)
      queue_.enqueue(key);
}

Result<client::Outcome> Scraper::reconcile(const client::Key& key) {
  std::shared_ptr<const MonitoredTarget> monitored;
  if (auto all = targets_.lock(); all->contains(key)) monitored = all->at(key);
  const auto turn = monitored ? turns_.take(monitored->monitor.ns, 1) : std::nullopt;
  if (monitored && !turn) return client::Outcome{kAskForTurnAgain};
  const MonoTime began = context_.clock.mono();
  Memory& memory = (*memories_.lock())[key];
  if (!monitored) {
    queue_samples([&](WallTime now) { return memory.series.end(now); });
    memories_.lock()->erase(key);
    queue_.cancel_timer(key);
    return client::Outcome{};
  }
  const std::string error = scrape(*monitored, memory.series);
  memory.failures = error.empty() ? 0 : memory.failures + 1;
  if (memory.failures >= kFailedScrapesToReport && began >= memory.report_due) {
    memory.report_due = began + kReportAgain;
    const std::string& url = monitored->target.url;
    events_.record(monitored->monitor, "Warning", "ScrapeFailed", url.substr(0, url.find('?')) + ": " + error);
  }
  const auto spent = std::chrono::floor<milliseconds>(context_.clock.mono() - began);
  return client::Outcome{std::max(monitored->target.endpoint->interval - spent, kAskForTurnAgain)};
}

std::string Scraper::scrape(const MonitoredTarget& monitored, SeriesTracker& series) {
  const Clock& clock = context_.clock;
  const Target& target = monitored.target;
  const MonoTime began = clock.mono();
  const Result<std::string> body = fetch_target(context_.client, monitored.monitor.ns, target, stopped_);
  const std::chrono::nanoseconds duration = clock.mono() - began;
  ScrapeRules rules = target.endpoint->rules;
  rules.target = target.labels;
  rules.external = pipeline_.settings().labels;
  const MutexLock lock(by_namespace_.at(std::hash<std::string>()(monitored.monitor.ns) % by_namespace_.size()));
  return queue_samples([&](WallTime now) {
    const MonoTime end = clock.mono() + kLongestConversion;
    return series.add_scrape(rules, body, now, duration, [&] { return stopped_ || clock.mono() > end; });
  });
}

// One page at a time bounds the memory. Rising times keep a series in order even if two targets share it.
std::string Scraper::queue_samples(const std::function<Scraped(WallTime)>& convert) {
  auto last = last_stamp_.lock();
  const WallTime now = known_time::best(context_.clock.now());
  *last = now < *last - seconds(1) ? now : std::max(now, *last + milliseconds(1));
  const Scraped scraped = convert(*last);
  if (stopped_) return "";
  for (const Message& request : scraped.requests) pipeline_.push_or_drop(Signal::kSamples, request);
  return scraped.error;
}

}  // namespace skerry::telemetry
