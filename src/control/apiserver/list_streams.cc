#include "control/apiserver/list_streams.h"

#include <algorithm>
#include <atomic>
#include <thread>
#include <utility>

#include "control/apiserver/list_body.h"
#include "control/apiserver/render.h"
#include "kube/api/custom_kind.h"
#include "lib/base/log.h"
#include "lib/http/gzip_encoder.h"

namespace skerry::apiserver {
namespace {

constexpr size_t kListConnectionBytes = 4 * ListBody::kChunkBytes;  // in the connection, and in the step that fills it
// A job is limited by time, so that a list that is cheap to encode is not slowed to the pace of an expensive one.
constexpr milliseconds kListJobTime{5};
constexpr int kMaxListStepsPerJob = 64;

// A worker holds one object as a parsed value, which takes up to 40 MB. A tenant gets all workers but one.
size_t list_worker_count(uint64_t memory_bytes) {
  const uint64_t affordable = std::min<uint64_t>(memory_bytes / (256 << 20), std::thread::hardware_concurrency());
  return static_cast<size_t>(std::clamp<uint64_t>(affordable, 2, 8));
}

// The largest cost of one item.
Result<size_t> max_item_cost(const registry::ListSnapshot& snapshot, size_t (*cost_of)(const api::Object&)) {
  size_t largest = 0;
  for (size_t next = 0; next < snapshot.size();) {
    const auto batch = TRY(snapshot.read(next, SIZE_MAX, ListBody::kBatchBytes));
    for (const api::ObjectPtr& object : batch) largest = std::max(largest, cost_of(*object));
    next += batch.size();
  }
  return largest;
}

// Reserves what the list holds between two steps, and while it waits for a webhook. May change the form to compact
// JSON. Returns how much protobuf the first pass may keep.
Result<size_t> reserve_for_list(LargeList& list, bool gzip, WorkBudget::ListShare& memory) {
  const registry::ListSnapshot& snapshot = *list.snapshot;
  const size_t largest = snapshot.largest_item_bytes();
  const bool converted = registry::is_converted(*list.row);
  size_t bytes = kListConnectionBytes + snapshot.size() * sizeof(api::ObjectPtr);
  if (gzip) bytes += http::GzipEncoder::kMemoryBytes;
  if (converted) bytes += ListBody::kBatchBytes;
  if (converted || !list.form.is_as_stored() || !list.row->custom) bytes += largest;  // the item being encoded
  TRY(memory.resize(bytes));  // before the items are scanned, so that a refusal is cheap

  if (list.row->custom && list.row->custom->webhook != nullptr)
    bytes += 4 * ListBody::kBatchBytes + TRY(max_item_cost(snapshot, cost_to_convert));
  if (list.form.is_indented()) {
    const size_t indented = TRY(max_item_cost(snapshot, indented_size));
    if (indented > memory.max_bytes() / 2) list.form = as_compact_json(list.form);
    else bytes += indented - largest;
  }
  TRY(memory.resize(bytes));

  if (list.form.encoding != Form::Encoding::kProtobuf) return size_t{0};
  const size_t keep_bytes = std::min(snapshot.bytes(), memory.spare_bytes());
  return memory.resize(bytes + keep_bytes) ? keep_bytes : 0;
}

}  // namespace

// Owned by its connection and by its job. At most one job runs or waits at a time.
class ListStreams::Session : public std::enable_shared_from_this<Session> {
 public:
  Session(http::Workers& workers, const Clock& clock, const Asker& asker, std::string path,
          std::unique_ptr<ListBody> body, WorkBudget::ListShare memory, bool gzip)
      : workers_(workers),
        clock_(clock),
        party_(asker.party),
        path_(std::move(path)),
        audit_hold_(asker.record ? asker.record->hold() : nullptr),
        memory_(std::move(memory)),
        body_(std::move(body)),
        gzip_(gzip ? std::make_unique<http::GzipEncoder>() : nullptr) {}

  void start(std::shared_ptr<http::ResponseStream> out) {
    out_ = std::move(out);
    // The next step would fail too, but a client that does not read gets none.
    body_->snapshot().on_expiry([out = out_] { out->abort(); });
    out_->on_drain([self = shared_from_this()] { self->wake(); });
    wake();
  }

 private:
  void wake() {
    if (wakeups_++ == 0) post();
  }

  void post() {
    workers_.run(party_, [self = shared_from_this()](http::Workers::Place&) { self->run(); });
  }

  // Once the response has ended, wakeups_ stays above 0 and no further job is posted.
  void run() {
    const size_t seen = wakeups_;
    const MonoTime until = clock_.mono() + kListJobTime;
    for (int i = 0; i < kMaxListStepsPerJob && has_room(); ++i) {
      if (out_->closed()) return;
      if (const Status sent = send_step(); !sent) {
        LOG_WARN("apiserver", "aborted the list " << path_ << " of " << party_.name << ": " << sent.error().message);
        return out_->abort();
      }
      if (body_->done()) return out_->finish();
      if (clock_.mono() >= until) break;
    }
    if (has_room() || wakeups_.fetch_sub(seen) != seen) post();
  }

  bool has_room() const { return out_->pending() < ListBody::kChunkBytes; }

  Status send_step() {
    try {
      std::vector<Bytes> parts = TRY(body_->step());
      // Defaults of a schema can make an item much larger than it was estimated from its stored form.
      if (const size_t held = body_->held_bytes(); held > 2 * memory_.bytes()) TRY(memory_.resize(held));
      if (gzip_) parts = {make_bytes(gzip_->compress(parts, body_->done()))};
      if (out_->write(parts) || out_->closed()) return {};
      return internal_error("the connection did not accept more data");
    } catch (const std::exception& e) {
      return internal_error(e.what());
    }
  }

  http::Workers& workers_;
  const Clock& clock_;
  const http::Party party_;
  const std::string path_;
  const std::shared_ptr<const void> audit_hold_;  // the request is complete when this is released
  WorkBudget::ListShare memory_;
  const std::unique_ptr<ListBody> body_;
  const std::unique_ptr<http::GzipEncoder> gzip_;  // null: the body is not compressed
  std::shared_ptr<http::ResponseStream> out_;
  std::atomic<size_t> wakeups_{0};  // that no finished job has seen
};

// 64 whole lists fit into the sixteenth of the memory that may wait for slow clients.
ListStreams::ListStreams(registry::Registry& registry, const Clock& clock, uint64_t memory_bytes)
    : registry_(registry),
      clock_(clock),
      max_whole_bytes_(static_cast<size_t>(std::clamp<uint64_t>(memory_bytes / 16 / 64, 256 << 10, 4 << 20))),
      workers_(list_worker_count(memory_bytes), list_worker_count(memory_bytes) - 1, clock) {
  registry.limit_retained_bytes(static_cast<size_t>(memory_bytes / 4));
}

Status ListStreams::start(const http::Request& request, http::ResponseWriter& writer, const Asker& asker,
                          LargeList list) {
  const bool gzip = http::accepts_gzip(request.headers);
  WorkBudget::ListShare memory = asker.memory.for_list();
  const size_t keep_bytes = TRY(reserve_for_list(list, gzip, memory));
  TRY(list.snapshot->read(0, 0, 0));  // it may have expired already
  ListEncoder encoder = TRY(ListEncoder::of(*list.metadata, list.row.get(), list.form, list.table, clock_.now()));
  auto body = std::make_unique<ListBody>(registry_, list.row, std::move(list.snapshot), std::move(encoder), keep_bytes);
  const auto session =
      std::make_shared<Session>(workers_, clock_, asker, request.raw_path, std::move(body), std::move(memory), gzip);
  if (gzip) {
    writer.headers().set("Content-Encoding", "gzip");
    writer.headers().add("Vary", "Accept-Encoding");
  }
  auto out = writer.stream(200, list.form.content_type());
  if (request.method == "HEAD") out->finish();
  else session->start(std::move(out));
  return {};
}

}  // namespace skerry::apiserver
