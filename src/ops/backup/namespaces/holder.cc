#include "ops/backup/namespaces/holder.h"

#include <algorithm>

#include "kube/api/volume_copy.h"
#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "ops/backup/incremental/transfer.h"
#include "ops/backup/namespaces/objects.h"
#include "ops/backup/volumes/copier.h"
#include "store/snapshots/s3.h"

namespace skerry::backup {
namespace {

constexpr std::chrono::minutes kCopierSilence{30};
constexpr seconds kHolderFarewell{10};
constexpr size_t kMostSaid = 4096;

// The first wording is that of release 31cf7654.
bool is_from_older_node(const Error& error) {
  return error.message.find("is of another version") != std::string::npos ||
         error.message.find(api::volume_copy::kOtherVersion) != std::string::npos;
}

}  // namespace

// Whoever comes next finds neither the node busy nor a claim taken.
Holder::~Holder() {
  session_.reset();
  if (name_.empty()) return;
  const std::string path = core_path(ns_, "/pods/" + name_);
  if (const auto gone = cluster_.ask("DELETE", path); !gone)
    tell_("cannot delete the helper pod " + name_ + ": " + gone.error().message);
  const MonoTime end = cluster_.clock().mono() + kHolderFarewell;
  while (cluster_.ask("GET", path) && cluster_.clock().mono() < end) sleep_for(milliseconds(20));
}

Status Holder::make(const Json& placement, const Json& annotations) {
  Status refused;
  std::string first;  // Each kind may be refused for another reason.
  for (const HolderKind kind : {HolderKind{true, false}, {true, true}, {false, false}, {false, true}}) {
    Json pod = holder_pod(claims_, placement, kind);
    if (!annotations.is_null()) pod["metadata"]["annotations"] = annotations;
    const auto made = cluster_.ask("POST", core_path(ns_, "/pods"), pod);
    if (made) {
      name_ = name_of(*made);
      return {};
    }
    if (first.empty()) first = made.error().message;
    refused =
        Error(made.error().reason, "cannot create the helper pod that accesses the volumes: " + made.error().message +
                                       (made.error().message == first ? "" : ". As root and without limits: " + first));
    if (made.error().is(Reason::kServiceUnavailable) || made.error().is(Reason::kTimeout)) break;  // it may be there
  }
  return refused;
}

Status Holder::await(MonoTime end) {
  for (;; sleep_for(milliseconds(50))) {
    const Json pod = TRY(cluster_.ask("GET", core_path(ns_, "/pods/" + name_)));
    node_ = json::str(pod, {"spec", "nodeName"});
    const Json& status = json::find(pod, "status");
    std::string why = json::str(status, "message");
    for (const Json& condition : json::list_of(status, "conditions"))
      if (json::str(condition, "type") == "PodScheduled") why += json::str(condition, "message");
    // A node looks for the image when all else is there.
    for (const Json& container : json::list_of(status, "containerStatuses")) {
      if (json::str(container, {"state", "waiting", "reason"}).find("Image") != std::string::npos) return {};
      why += json::str(container, {"state", "waiting", "message"});
    }
    if (json::str(status, "phase") == "Failed" || waits_for_data(pod) || cluster_.clock().mono() >= end)
      return Error(Reason::kTimeout,
                   "the helper pod for the claims " + join(claims_, ", ") + " cannot mount them: " +
                       (why.empty() ? "is their node ready? See the namespace's events" : printable(why)));
  }
}

Status Holder::hear() {
  using Kind = http::ChannelEvent::Kind;
  for (const MonoTime end = cluster_.clock().mono() + kCopierSilence; cluster_.clock().mono() < end;) {
    TRY(cluster_.goes_on());
    const http::ChannelEvent event = session_->next(milliseconds(200));
    if (event.kind == Kind::kClosed) break;
    if (event.kind != Kind::kData) continue;
    if (event.channel == http::Channel::kStdout) {
      heard_ += event.bytes;
      return {};
    }
    if (event.channel == http::Channel::kStderr && said_.size() < kMostSaid) said_ += event.bytes;
    if (event.channel != http::Channel::kError) continue;
    const Json status = json::parse_json(event.bytes).value_or(Json());
    succeeded_ = json::str(status, "status") == "Success";
    if (said_.empty()) said_ = json::str(status, "message");
  }
  return internal_error("copying " + join(claims_, ", ") + ": " +
                        (said_.empty() ? "the connection to the node was lost" : printable(said_)));
}

Result<std::string> Holder::line() {
  while (heard_.find('\n') == heard_.npos && heard_.size() < kMostSaid * 16) TRY(hear());
  return std::string(trim(std::exchange(heard_, "")));
}

// Hears it to its end, and passes its warnings on.
void Holder::hang_up() {
  session_->end(http::Channel::kStdin);
  const std::string kept = heard_;
  (void)hear();
  heard_ = kept;
  session_.reset();
  if (!said_.empty()) tell_(printable(std::exchange(said_, "")));
}

Status Holder::start(const char* task) {
  said_.clear();
  session_ = TRY(cluster_.exec(core_path(ns_, "/pods/" + name_), task, std::to_string(freeze_limit_.count())));
  return {};
}

Status Holder::begin_copy(milliseconds freeze_limit) {
  freeze_limit_ = freeze_limit;
  return start(api::volume_copy::kSaveSnapshots);
}

Status Holder::await_prepared() {
  const auto said = line();
  offers_chunks_ = said && *said == kOffersChunks;
  has_snapshots_ = said || !is_from_older_node(said.error());
  return said || !has_snapshots_ ? Status() : said.error();
}

Status Holder::freeze() {
  if (!has_snapshots_) return start(api::volume_copy::kSave);
  session_->write(http::Channel::kStdin, "\n");
  return {};
}

Status Holder::await_snapshots() {
  if (!has_snapshots_) return read_sizes();
  (void)TRY(line());
  return {};
}

Status Holder::read_sizes() {
  const std::string said = TRY(line());
  for (const std::string_view word : split(said, ' '))
    if (const int64_t size = parse_int(word).value_or(0); size > 0 && size < int64_t{1} << 46) {
      sizes_.push_back(size);
      unasked_ += size;
    }
  return sizes_.size() == claims_.size() ? Status() : internal_error("the node has not copied " + join(claims_, ", "));
}

Result<std::vector<int64_t>> Holder::sizes() {
  if (has_snapshots_) {
    session_->write(http::Channel::kStdin, "\n");
    TRY(read_sizes());
  }
  return sizes_;
}

Result<milliseconds> Holder::frozen_for() { return milliseconds(parse_int(TRY(line())).value_or(0)); }

BackupTar::Part Holder::next_tar(int64_t bytes) {
  BackupTar::Part part{bytes, read_portions(bytes)};
  if (offers_chunks_)
    part.write_chunks = [this, bytes](PackWriter& writer) { return read_changed_chunks(bytes, writer); };
  return part;
}

Status Holder::read_changed_chunks(int64_t bytes, PackWriter& writer) {
  // A failed write shows in the next read, which has the node's error message.
  const auto write = [this](std::string_view text) {
    session_->write(http::Channel::kStdin, text);
    return Status();
  };
  const auto read = [this](size_t count) -> Result<std::string> {
    while (heard_.size() < count) TRY(hear());
    if (heard_.size() > count) return internal_error("the node sent more data than it announced");
    return std::exchange(heard_, "");
  };
  TRY(receive_chunks({write, read, [this] { return line(); }}, bytes, writer));
  unasked_ -= bytes;
  if (unasked_ == 0) hang_up();
  return {};
}

archive::Source Holder::read_portions(int64_t bytes) {
  return [this, bytes]() mutable -> Result<std::string_view> {
    if (bytes > 0 && heard_.empty()) {
      const int64_t portion = std::min<int64_t>(unasked_, kCopierPortion);
      unasked_ -= portion;
      session_->write(http::Channel::kStdin, "\n");
      while (std::ssize(heard_) < portion) TRY(hear());
      if (std::ssize(heard_) > portion) return internal_error("the node sent more data than it announced");
      if (unasked_ == 0) hang_up();
    }
    piece_ = heard_.substr(0, static_cast<size_t>(std::min<int64_t>(bytes, std::ssize(heard_))));
    heard_.erase(0, piece_.size());
    bytes -= std::ssize(piece_);
    return std::string_view(piece_);
  };
}

Status Holder::restore(const std::string& claim, const archive::Source& tar) {
  const std::string volume = "v" + std::to_string(std::ranges::find(claims_, claim) - claims_.begin());
  succeeded_ = false;
  said_.clear();
  session_ = TRY(cluster_.exec(core_path(ns_, "/pods/" + name_), api::volume_copy::kRestore, volume));
  for (std::string_view piece; !(piece = TRY(tar())).empty() && session_->write(http::Channel::kStdin, piece);)
    TRY(cluster_.goes_on());
  session_->end(http::Channel::kStdin);
  (void)TRY(line());
  hang_up();
  return succeeded_ ? Status() : internal_error("the node has not confirmed that claim " + claim + " is restored");
}

}  // namespace skerry::backup
