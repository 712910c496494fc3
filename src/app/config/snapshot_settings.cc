#include "app/config/snapshot_settings.h"

#include <cstdlib>

#include "app/config/layout_settings.h"
#include "app/config/module_settings.h"
#include "control/cluster/server_tokens.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/http/outbound.h"
#include "lib/os/files.h"
#include "lib/os/user_file.h"
#include "ops/backup/peers/peer_repository.h"
#include "store/snapshots/directory.h"
#include "store/snapshots/sealing.h"

namespace skerry::app {
namespace {

Error bad_snapshot_setting(const char* name, const std::string& why) {
  return Error(Reason::kBadRequest, name + (": " + why));
}

std::string setting_or_variable(const Options& options, const char* setting, const char* variable) {
  const char* value = std::getenv(variable);
  return std::string(trim(options.given(setting) || value == nullptr ? options.text(setting) : value));
}

std::vector<std::string> bucket_passphrases(const Options& options) {
  const std::string given = options.text("s3-passphrase");
  return given.empty() ? snapshot_secrets(layout_of(options), token_source(options, "token"))
                       : std::vector<std::string>(1, given);
}

Result<std::string> bucket_url(const Options& options) {
  const std::string endpoint = options.text("s3-endpoint"), name = options.text("s3-bucket");
  const std::string scheme = options.flag("s3-insecure") ? "http://" : "https://";
  const auto url = Url::parse(endpoint.find("://") == endpoint.npos ? scheme + endpoint : endpoint);
  if (!url || (url->scheme != "https" && url->scheme != "http") || !url->user_info.empty() || url->path.size() > 1)
    return bad_snapshot_setting("s3-endpoint", "it must be HOST or HOST:PORT");
  if (name.empty() || name != url_encode(name))
    return bad_snapshot_setting("s3-bucket", "it must be the name of a bucket");
  const std::string lookup = options.text("s3-bucket-lookup-type"), region = options.text("s3-region");
  std::string host = url->authority();
  if (host == "s3.amazonaws.com" && region != "us-east-1") host = "s3." + region + ".amazonaws.com";
  // Amazon's certificates do not cover names with dots.
  if (lookup == "dns" || (lookup == "auto" && url->host.ends_with(".amazonaws.com") && name.find('.') == name.npos))
    return url->scheme + "://" + name + "." + host;
  return url->scheme + "://" + host + "/" + name;
}

}  // namespace

Result<backup::SnapshotSettings> snapshot_settings(const Options& options) {
  backup::SnapshotSettings settings;
  if (const std::string cron = options.text("snapshot-schedule-cron"); !cron.empty()) {
    const auto schedule = api::CronSchedule::parse(cron);
    if (!schedule) return bad_snapshot_setting("snapshot-schedule-cron", schedule.error().message);
    settings.schedule = *schedule;
    settings.zone = TimeZone::from_file(os::read_file("/etc/localtime", 1 << 20).value_or("")).value_or(TimeZone());
  }
  if (!options.flag("disable-snapshots")) settings.here.count = options.count("snapshot-retention");
  settings.here.age = std::chrono::days(std::min<int64_t>(options.number("snapshot-max-age"), 36'500));
  settings.in_bucket = settings.here;
  if (const size_t count = options.count("s3-retention")) settings.in_bucket.count = count;
  return settings;
}

Result<std::unique_ptr<backup::Bucket>> open_bucket(const Options& options, const Clock& clock) {
  if (!options.flag("s3")) return std::unique_ptr<backup::Bucket>();
  backup::BucketSettings bucket;
  bucket.url = TRY(bucket_url(options));
  bucket.folder = clean_path("/" + options.text("s3-folder")).substr(1);
  if (bucket.folder != backup::printable(bucket.folder))
    return bad_snapshot_setting("s3-folder", "it must contain only ASCII characters");
  if (!bucket.folder.empty()) bucket.folder += "/";
  bucket.keys.access = setting_or_variable(options, "s3-access-key", "AWS_ACCESS_KEY_ID");
  bucket.keys.secret = setting_or_variable(options, "s3-secret-key", "AWS_SECRET_ACCESS_KEY");
  bucket.keys.session_token = setting_or_variable(options, "s3-session-token", "AWS_SESSION_TOKEN");
  bucket.keys.region = options.text("s3-region");
  if (bucket.keys.access.empty() || bucket.keys.secret.empty())
    return bad_snapshot_setting("s3", "it needs s3-access-key and s3-secret-key");
  if (const std::string file = options.text("s3-endpoint-ca"); !file.empty()) {
    const auto authority = os::read_user_bytes(file, 4 << 20);
    if (!authority) return bad_snapshot_setting("s3-endpoint-ca", authority.error().message);
    bucket.client.tls.ca_pem = *authority;
  }
  bucket.client.tls.insecure = options.flag("s3-skip-ssl-verify");
  bucket.client.proxy = options.text("s3-proxy");
  bucket.client = http::download_options(std::move(bucket.client));
  bucket.client.retries = false;  // Bucket signs each attempt, and also retries S3's own errors.
  bucket.patience = std::chrono::ceil<seconds>(options.duration("s3-timeout"));
  bucket.passphrases = bucket_passphrases(options);
  return std::make_unique<backup::Bucket>(std::move(bucket), clock);
}

Result<std::unique_ptr<backup::Repository>> open_repository(
    const Options& options, const Clock& clock, const std::function<Result<kubeconfig::RestConfig>()>& api) {
  std::unique_ptr<backup::Repository> repository;
  if (const std::string peer = options.text("backup-peer"); !peer.empty())
    repository = std::make_unique<backup::PeerRepository>(TRY(api()), clock, peer, bucket_passphrases(options));
  else if (const std::string directory = options.text("backup-dir"); directory.empty())
    repository = TRY(open_bucket(options, clock));
  else repository = std::make_unique<backup::DirectoryRepository>(directory, bucket_passphrases(options));
  return repository;
}

bool is_repository_metered(const Options& options) {
  const auto is_set = [&](const char* name) { return options.has(name) && !options.text(name).empty(); };
  return !is_set("backup-dir") && !is_set("backup-peer") && (is_set("uplink-budget") || is_set("uplink-hours"));
}

Result<archive::Source> open_backup_file(const std::string& path, const Options& options) {
  archive::Source file = TRY(archive::open_source(path));
  // What is named as in a bucket has to be sealed: anything else its owner could have made.
  if (!path.ends_with(".sealed") && !backup::is_sealed_file(path)) return file;
  return archive::decompressed(TRY(backup::unsealed(std::move(file), bucket_passphrases(options), "")));
}

}  // namespace skerry::app
