// Archives and charts over HTTP.
#include <unistd.h>

#include <algorithm>

#include "delivery/source/chart_index.h"
#include "delivery/source/spool.h"
#include "delivery/source/web.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/http/body_framing.h"
#include "lib/tree/tar.h"

namespace skerry::source {

namespace {

std::string etag_in(const http::Headers& headers) { return one_line(headers.get("ETag")); }

// The headers of what came; none: it is still what the memo tells of.
Result<std::optional<http::Headers>> get_if_changed(Web& web, WebRequest request, const Memo& memo) {
  const bool conditional = !memo.revision.empty() && !memo.etag.empty();
  if (conditional) request.headers.set("If-None-Match", memo.etag);
  request.authorization = web.authorization();
  const WebAnswer answer = TRY(web.send(std::move(request)));
  if (conditional && answer.status == 304) return std::optional<http::Headers>();
  TRY(answer.ok());
  return std::optional(answer.headers);
}

Result<tree::Tree> tree_of_one_file(const Job& job, int fd) {
  const off_t size = ::lseek(fd, 0, SEEK_END);
  if (size < 0 || static_cast<uint64_t>(size) > job.limits.bounds.file_bytes)
    return Error(Reason::kRequestEntityTooLarge,
                 "the file is larger than " + std::to_string(job.limits.bounds.file_bytes) + " bytes");
  std::string content(static_cast<size_t>(size), 0);
  if (::pread(fd, content.data(), content.size(), 0) != size) return internal_error("the download cannot be read");
  tree::Digest digest = TRY(job.store.put(content));
  return job.store.tree({{"file", std::move(digest), content.size()}});
}

// Its revision is `prefix` and its digest.
Result<Fetched> get_archive(const Job& job, Web& web, WebRequest request, const std::string& prefix,
                            const std::string& digest, const Memo& memo) {
  if (!digest.empty() && memo.revision == prefix + digest) return Fetched{};
  Spool spool(job);
  request.headers.set("Accept-Encoding", "identity");
  request.sink = spool.sink();
  const auto headers = TRY(get_if_changed(web, std::move(request), memo));
  Fetched fetched{.etag = headers ? etag_in(*headers) : memo.etag};
  if (!headers) return fetched;
  const std::string revision = prefix + TRY(spool.digest(digest));
  if (revision == memo.revision) return fetched;
  const bool is_plain = job.origin.kind == Origin::Kind::kArchive && job.origin.media_type == "text/plain";
  const tree::Tree files =
      TRY(is_plain ? tree_of_one_file(job, spool.fd()) : tree::from_tar(spool.fd(), job.store, job.limits.bounds));
  fetched.snapshot = Snapshot{files, revision};
  return fetched;
}

Result<Fetched> chart_from_registry(const Job& job, const std::string& url, const std::string& version) {
  Origin wanted{.kind = Origin::Kind::kChart,
                .url = url,
                .pin = job.origin.pin,
                .semver = version.empty() ? "*" : version,
                .media_type = "application/vnd.cncf.helm.chart.content.v1.tar+gzip"};
  auto listed = fetch_oci(job, wanted);
  // Pull-through caches list only the tags that they hold, or none. As in Helm, an exact version is then the tag.
  wanted.ref = version;
  std::ranges::replace(wanted.ref, '+', '_');
  const bool is_exact = split(version, '.').size() >= 3 && SemanticVersion::parse(version);
  const bool needed_no_list = !wanted.pin.empty() || url.find_first_of(":@", url.rfind('/')) != url.npos ||
                              job.memo.revision.starts_with(wanted.ref + "@");
  if (listed || !is_exact || needed_no_list) return listed;
  auto by_tag = fetch_oci(job, wanted);
  if (by_tag || by_tag.error().code == kSignatureRefused) return by_tag;
  return listed;
}

Result<Fetched> chart_from_repository(const Job& job) {
  const Origin& origin = job.origin;
  Web web(job);
  auto wanted = TRY(HighestVersion::in(origin.semver));
  ChartIndex index(origin.chart, std::move(wanted));
  const WebRequest for_index{.url = url_below(origin.url, "index.yaml"),
                             .sink = [&](std::string_view bytes) { return index.add(bytes); }};
  const auto headers = TRY(get_if_changed(web, for_index, job.memo));
  if (!headers) return Fetched{.etag = job.memo.etag};
  const auto entry = TRY(index.finish());
  // The highest version of a part of the index may be a downgrade. A compressed body has an end of its own.
  if (http::is_close_delimited(*headers) && !headers->has_token("Content-Encoding", "gzip") && !index.looks_complete())
    return Error(Reason::kServiceUnavailable,
                 url_to_show(for_index.url) + " seems cut short: it came without a length and ends within its entries");
  if (!entry)
    return Error(Reason::kNotFound, url_to_show(origin.url) + " has no chart " + in_quotes(origin.chart) +
                                        (origin.semver.empty() ? "" : " of version " + origin.semver));

  std::string url = resolve_url(for_index.url, entry->url);
  // As in Helm, a relative URL gets the repository's query, which may be a token of the storage.
  if (!Url::parse(entry->url) && same_site(origin.url, url) && url.find('?') == url.npos)
    url += Url::parse(origin.url).value_or(Url{}).query;
  Origin elsewhere = origin;
  if (!origin.pass_credentials && !same_site(origin.url, url)) {
    elsewhere.url = "";
    // A Docker configuration names the hosts that its credentials are for.
    std::erase_if(elsewhere.credentials, [](const auto& item) {
      return item.first != "ca.crt" && item.first != "proxy" && !item.first.starts_with(".docker");
    });
  }
  const Memo memo{job.memo.revision};
  const Job there{elsewhere, job.store, memo, job.limits, job.deadline};
  Web other(there);
  Fetched fetched = TRY(url.starts_with("oci://")
                            ? chart_from_registry(there, url, entry->version)
                            : get_archive(there, other, {.url = url}, entry->version + "@", entry->digest, memo));
  fetched.etag = etag_in(*headers);
  return fetched;
}

Result<Fetched> packed_chart(const Job& job) {
  const Origin& origin = job.origin;
  if (origin.url.starts_with("oci://"))
    return chart_from_registry(job, origin.chart.empty() ? origin.url : url_below(origin.url, origin.chart),
                               origin.semver);
  return origin.chart.empty() ? fetch_archive(job) : chart_from_repository(job);
}

}  // namespace

Result<Fetched> fetch_archive(const Job& job) {
  Web web(job);
  return get_archive(job, web, {.url = job.origin.url}, "", job.origin.pin, job.memo);
}

Result<Fetched> fetch_chart(const Job& job) {
  Fetched fetched = TRY(packed_chart(job));
  if (!fetched.snapshot || fetched.snapshot->tree.has("Chart.yaml")) return fetched;
  tree::Tree& files = fetched.snapshot->tree;
  for (const tree::File& file : files.files()) {
    std::string_view rest = file.path;
    const std::string_view folder = take_until(rest, '/');
    if (rest != "Chart.yaml") continue;
    files = files.subtree(folder);
    return fetched;
  }
  return Error(Reason::kInvalid, "the archive is not a chart: it has no Chart.yaml");
}

}  // namespace skerry::source
