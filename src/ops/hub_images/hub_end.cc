#include "ops/hub_images/hub_end.h"

#include <unistd.h>

#include "delivery/fleet/hub/request_tokens.h"
#include "kube/api/signature_policies.h"
#include "lib/base/strings.h"
#include "ops/hub_images/protocol.h"

namespace skerry::hub_images {
namespace {

constexpr size_t kBlobChunkBytes = 64 << 10, kReaderThreads = 2;
// The chunks of all downloads together stay below what the sites' port may hold in memory.
constexpr long kMostDownloads = 512, kMostDownloadsOfSite = 32;

// Each download has a copy, so the use count tells how many there are.
using DownloadCount = std::shared_ptr<const int>;

struct Download {
  os::Fd file;
  off_t offset = 0;
  std::shared_ptr<http::ResponseStream> stream{};
  std::vector<DownloadCount> counted{};

  // It is called again when the chunk has been written.
  void send_chunk() {
    if (stream->closed() || stream->pending() >= kBlobChunkBytes) return;
    std::string chunk(kBlobChunkBytes, '\0');
    const ssize_t size = ::pread(file.get(), chunk.data(), chunk.size(), offset);
    if (size < 0) return stream->abort();
    if (size == 0) return stream->finish();
    offset += size;
    chunk.resize(static_cast<size_t>(size));
    stream->write(std::move(chunk));
  }
};

// Nodes ask only for the rest of a file. Any other range is ignored, as HTTP allows.
int64_t start_of_range(std::string_view range) {
  constexpr std::string_view kUnit = "bytes=";
  if (!range.starts_with(kUnit) || !range.ends_with('-')) return 0;
  return parse_int(range.substr(kUnit.size(), range.size() - kUnit.size() - 1)).value_or(0);
}

class HubEnd final : public fleet::HubFeature {
 public:
  HubEnd(client::AddOnContext& context, MirrorSettings settings)
      : tokens_(kFeatureName, kTokenHeader, context.random),
        mirror_(context, std::move(settings)),
        readers_(kReaderThreads, context.clock, "hub-images"),
        signature_fetcher_(1, context.clock, "hub-signatures") {}

  void start() override { mirror_.start(); }
  void stop() override {
    mirror_.stop();
    readers_.stop();
    signature_fetcher_.stop();
  }
  fleet::ImageMirror* image_mirror() override { return &mirror_; }

  void connected(const fleet::VisitPtr& visit, Json& welcome) override { tokens_.issue(visit, welcome); }

  std::optional<Status> serve(const http::Request& request, http::ResponseWriter& writer) override {
    if (!request.path.starts_with(kBlobsPath)) return std::nullopt;
    return send_blob(request, writer);
  }

 private:
  Result<std::vector<DownloadCount>> admit(const std::string& site) {
    auto by_site = downloads_by_site_.lock();
    const DownloadCount& own = by_site->try_emplace(site, std::make_shared<const int>(0)).first->second;
    if (downloads_.use_count() > kMostDownloads || own.use_count() > kMostDownloadsOfSite)
      return Error(Reason::kServiceUnavailable, "the hub is serving too many downloads");
    return std::vector{downloads_, own};
  }

  void send_signatures(const std::string& digest, http::ResponseStream& stream) {
    if (stream.closed()) return;
    Result<std::string> signatures = mirror_.signatures(digest);
    if (!signatures) return stream.abort();
    stream.write(std::move(*signatures));
    stream.finish();
  }

  Status send_blob(const http::Request& request, http::ResponseWriter& writer) {
    const std::string site = TRY(tokens_.site_of(request));
    auto counted = TRY(admit(site));
    std::string digest = request.path.substr(kBlobsPath.size());
    const bool wants_signatures = digest.ends_with(api::signature_policies::kHubSuffix);
    if (wants_signatures) digest.resize(digest.rfind('.'));
    os::Fd file = TRY(mirror_.blobs().open(digest));
    writer.belongs_to({.name = "images of " + site});
    constexpr char kType[] = "application/octet-stream";
    if (request.method == "HEAD") return writer.send(200, kType, std::string()), Status();
    if (wants_signatures) {
      signature_fetcher_.post(
          [this, digest, counted, stream = writer.stream(200, kType)] { send_signatures(digest, *stream); });
      return {};
    }

    const off_t size = ::lseek(file.get(), 0, SEEK_END), start = start_of_range(request.headers.get("Range"));
    const bool resumes = start > 0 && start < size;
    if (resumes)
      writer.headers().set("Content-Range", "bytes " + std::to_string(start) + "-" + std::to_string(size - 1) + "/" +
                                                std::to_string(size));
    const auto stream = writer.stream(resumes ? 206 : 200, kType);
    const auto download =
        std::make_shared<Guarded<Download>>(Download{std::move(file), resumes ? start : 0, stream, std::move(counted)});
    const auto send_more = [this, download] { readers_.post([download] { download->lock()->send_chunk(); }); };
    stream->on_drain(send_more);
    send_more();
    return {};
  }

  fleet::RequestTokens tokens_;
  Mirror mirror_;
  Guarded<std::map<std::string, DownloadCount>> downloads_by_site_;
  const DownloadCount downloads_ = std::make_shared<const int>(0);
  Executor readers_;
  Executor signature_fetcher_;
};

}  // namespace

fleet::MakeHubFeature hub_feature(MirrorSettings settings) {
  return [settings = std::move(settings)](client::AddOnContext& context) -> Result<std::unique_ptr<fleet::HubFeature>> {
    return std::unique_ptr<fleet::HubFeature>(std::make_unique<HubEnd>(context, settings));
  };
}

}  // namespace skerry::hub_images
