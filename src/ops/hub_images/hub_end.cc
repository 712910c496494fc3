#include "ops/hub_images/hub_end.h"

#include <unistd.h>

#include "delivery/fleet/hub/door.h"
#include "kube/api/signature_policies.h"
#include "kube/auth/tokens.h"
#include "lib/base/strings.h"
#include "ops/hub_images/protocol.h"

namespace skerry::hub_images {
namespace {

constexpr size_t kBlobChunkBytes = 64 << 10, kReaderThreads = 2, kTokenBytes = 16;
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
      : random_(context.random),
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

  void connected(const fleet::VisitPtr& visit, Json& welcome) override {
    if (!visit->features.contains(kFeatureName)) return;
    auto sites = sites_.lock();
    Site& site = (*sites)[visit->occasion.site];
    site.visit = visit;
    site.token = hex_encode(random_.bytes(kTokenBytes));
    welcome[kFeatureName] = site.token;
  }

  std::optional<Status> serve(const http::Request& request, http::ResponseWriter& writer) override {
    if (!request.path.starts_with(kBlobsPath)) return std::nullopt;
    return send_blob(request, writer);
  }

 private:
  struct Site {
    std::weak_ptr<fleet::Visit> visit{};
    std::string token{};
    DownloadCount downloads = std::make_shared<const int>(0);
  };

  Result<std::vector<DownloadCount>> admit(const std::string& name, const std::string& token) {
    auto sites = sites_.lock();
    const auto site = sites->find(name);
    const fleet::VisitPtr visit = site == sites->end() ? nullptr : site->second.visit.lock();
    if (!visit || visit->stream->closed() || !auth::equal_secrets(site->second.token, token))
      return Error(Reason::kForbidden, "the hub serves images only to connected sites");
    if (downloads_.use_count() > kMostDownloads || site->second.downloads.use_count() > kMostDownloadsOfSite)
      return Error(Reason::kServiceUnavailable, "the hub is serving too many downloads");
    return std::vector{downloads_, site->second.downloads};
  }

  void send_signatures(const std::string& digest, http::ResponseStream& stream) {
    if (stream.closed()) return;
    Result<std::string> signatures = mirror_.signatures(digest);
    if (!signatures) return stream.abort();
    stream.write(std::move(*signatures));
    stream.finish();
  }

  Status send_blob(const http::Request& request, http::ResponseWriter& writer) {
    const std::string site(request.headers.get(kSiteHeader));
    auto counted = TRY(admit(site, std::string(request.headers.get(kTokenHeader))));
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

  Random& random_;
  Mirror mirror_;
  Guarded<std::map<std::string, Site>> sites_;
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
