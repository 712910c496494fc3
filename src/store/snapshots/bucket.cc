#include "store/snapshots/bucket.h"

#include <algorithm>
#include <ctime>

#include "lib/base/strings.h"
#include "lib/base/thread.h"
#include "lib/http/retry_after.h"

namespace skerry::backup {
namespace {

// The least that S3 takes. All parts of an object but the last have one size, as R2 requires.
constexpr size_t kBucketPart = 5 << 20, kMostParts = 10'000;
constexpr size_t kS3HeaderBytes = 1000;  // An estimate, for a request and its response.
constexpr size_t kComparedTail = 4096;
constexpr int kBucketTries = 3, kThrottledTries = 7, kMostListPages = 100;
constexpr seconds kLongestRetryAfter{60};

// S3 sends its 200 before some results are known, and a body may end with the connection. So a success counts only if
// the document that belongs to the request is there up to its end tag, or all bytes of the range are.
bool is_whole_s3_answer(const std::string& method, const S3Query& query, const http::ClientResponse& answer) {
  const auto ends = [&](const std::string& root) { return answer.body.find("</" + root + ">") != std::string::npos; };
  if (query.contains("list-type")) return ends("ListBucketResult");
  if (query.contains("uploads")) return ends("UploadId");
  if (method == "POST") return ends("CompleteMultipartUploadResult") || answer.headers.get("Content-Length") == "0";
  constexpr std::string_view kUnit = "bytes ";
  const std::string_view range = answer.headers.get("Content-Range");  // "bytes 0-99/1234"
  if (answer.status != 206 || !range.starts_with(kUnit)) return true;
  const auto bounds = split(range.substr(kUnit.size(), range.find('/') - kUnit.size()), '-');
  if (bounds.size() != 2) return false;
  const auto first = parse_int(bounds[0]), last = parse_int(bounds[1]);
  return first && last && *first >= 0 && *last >= *first && *last - *first == std::ssize(answer.body) - 1;
}

// The pause before the next attempt, or nothing to give up.
std::optional<milliseconds> s3_retry_delay(const Result<http::ClientResponse>& answer, int tries) {
  const seconds asked = answer ? http::retry_after(answer->headers) : seconds(0);
  const bool is_throttled =
      answer && (asked.count() > 0 || answer->status == 429 || xml_text(answer->body, "Code") == "SlowDown");
  if (tries >= (is_throttled ? kThrottledTries : kBucketTries)) return std::nullopt;
  // S3's own clients ignore the header, so some gateways send a fixed long time, or a Unix time.
  return std::max<milliseconds>(asked > kLongestRetryAfter ? seconds(0) : asked, milliseconds(50 << tries));
}

}  // namespace

Bucket::Bucket(BucketSettings settings, const Clock& clock)
    : Repository(settings.passphrases), settings_(std::move(settings)), clock_(clock), client_(settings_.client) {}

// Servers quote requests in their complaints.
Error Bucket::refusal(const http::ClientResponse& answer) const {
  std::string said = xml_text(answer.body, "Code") + " " + xml_text(answer.body, "Message");
  for (const std::string* secret : {&settings_.keys.access, &settings_.keys.session_token})
    if (!secret->empty() && said.find(*secret) != said.npos) said = xml_text(answer.body, "Code");
  if (answer.status / 100 == 2 && trim(said).empty()) said = "but the response is cut short, or is not an S3 response";
  std::ranges::replace(said, '\n', ' ');
  Error error(answer.status == 404 ? Reason::kNotFound : Reason::kServiceUnavailable,
              settings_.url + " answers " + std::to_string(answer.status) + " " + printable(said.substr(0, 300)));
  if (answer.status == 403 || answer.status == 429 || answer.status == kRepositoryFull) error.code = answer.status;
  // S3 has no standard code for this.
  for (const char* words : {"quota", "no space", "storagefull", "insufficientstorage", "cap exceeded"})
    if (to_lower(said).find(words) != std::string::npos) error.code = kRepositoryFull;
  return error;
}

// A download that breaks off counts too.
Result<http::ClientResponse> Bucket::send_counted(const http::ClientRequest& request) {
  std::string body;
  auto answer =
      client_.send(request, nullptr, [&](std::string_view bytes) { return body.append(bytes).size() <= kBucketPart; });
  count_traffic(body.size() + (answer ? kS3HeaderBytes + (request.body ? request.body->size() : 0) : 0));
  if (body.size() > kBucketPart)
    return Error(Reason::kRequestEntityTooLarge, request.url + ": the response is too large");
  if (answer) answer->body = std::move(body);
  return answer;
}

void Bucket::wait(milliseconds time) const {
  constexpr milliseconds kStep{100};
  for (; time.count() > 0 && !stopped_; time -= kStep) sleep_for(kStep);
}

Result<http::ClientResponse> Bucket::ask(const std::string& method, const std::string& key, const S3Query& query,
                                         std::string body, const std::string& range) {
  const std::string place = settings_.url + "/" + encode_s3_path(key), parameters = encode_s3_query(query);
  const size_t host = place.find("://") + 3, path = place.find('/', host);
  http::ClientRequest request;
  request.method = method;
  request.url = place + (parameters.empty() ? "" : "?" + parameters);
  if (method == "PUT" || method == "POST") request.body = make_bytes(std::move(body));
  request.timeout = std::chrono::hours(1);
  request.stall_timeout = settings_.patience;
  for (int tries = 1;; ++tries) {
    request.headers = sign_s3(settings_.keys, clock_.now() + behind_, method, place.substr(host, path - host),
                              place.substr(path), parameters, request.body ? *request.body : std::string_view());
    if (!range.empty()) request.headers.add("Range", "bytes=" + range);
    auto answer = send_counted(request);
    // How much was sent is unknown. Further tries usually find the link down.
    if (!answer && tries == 1 && request.body) count_traffic(request.body->size());
    if (answer) {
      const bool late = answer->status / 100 == 2 && !is_whole_s3_answer(method, query, *answer);
      if ((answer->status / 100 == 2 && !late) || (answer->status == 416 && !range.empty())) return answer;
      std::tm date{};
      const bool skewed = xml_text(answer->body, "Code") == "RequestTimeTooSkewed" &&
                          ::strptime(std::string(answer->headers.get("Date")).c_str(), "%a, %d %b %Y %T", &date);
      if (skewed) behind_ = wall_time(date) - clock_.now();
      const bool stalled = answer->status == 408 || xml_text(answer->body, "Code") == "RequestTimeout";
      if (!skewed && !late && !stalled && answer->status < 500 && answer->status != 429) return refusal(*answer);
    }
    const std::optional<milliseconds> delay = s3_retry_delay(answer, tries);
    if (!delay) return answer ? refusal(*answer) : answer.error();
    wait(*delay);
  }
}

Result<std::vector<Bucket::Entry>> Bucket::list(const std::string& prefix) {
  std::vector<Entry> entries;
  S3Query query;
  query["list-type"] = "2";
  query["prefix"] = settings_.folder + prefix;
  for (int page = 0; page < kMostListPages && entries.size() < 1000 * kMostListPages; ++page) {
    const std::string xml = TRY(ask("GET", "", query)).body;
    for (const std::string_view item : xml_elements(xml, "Contents"))
      if (const std::string key = xml_text(item, "Key"); key.starts_with(query["prefix"]) && key == printable(key))
        entries.push_back({key.substr(settings_.folder.size()),
                           static_cast<uint64_t>(parse_int(xml_text(item, "Size")).value_or(0))});
    if (xml_text(xml, "IsTruncated") != "true") return entries;
    const std::string token = xml_text(xml, "NextContinuationToken");
    if (token.empty()) return internal_error(settings_.url + " truncates its listing and gives no continuation token");
    query["continuation-token"] = token;
  }
  return internal_error("there are too many objects in " + settings_.url + "/" + settings_.folder +
                        ": set --s3-folder to a prefix that only Skerry uses");
}

Status Bucket::upload_parts(const std::string& key, const std::string& id, std::string part, archive::Portions& rest) {
  const size_t part_size = part.size();
  std::string parts = "<CompleteMultipartUpload>";
  S3Query query;
  query["uploadId"] = id;
  uint64_t size = 0;
  std::string tail;
  for (size_t number = 1; !part.empty(); ++number) {
    if (number > kMostParts) return Error(Reason::kRequestEntityTooLarge, "it is too large for a bucket");
    const std::string count = query["partNumber"] = std::to_string(number);
    size += part.size();
    tail.append(part, part.size() - std::min(part.size(), kComparedTail));
    tail.erase(0, tail.size() - kComparedTail);
    const http::ClientResponse answer = TRY(ask("PUT", key, query, std::move(part)));
    parts +=
        "<Part><PartNumber>" + count + "</PartNumber><ETag>" + printable(answer.headers.get("ETag")) + "</ETag></Part>";
    part = TRY(rest.take(part_size));
  }
  query.erase("partNumber");
  const auto completed = ask("POST", key, query, parts + "</CompleteMultipartUpload>");
  if (completed) return {};
  // If the answer to a successful attempt was lost, the next one finds no such upload. The object then has this size,
  // and ends with the checksum or authentication tag that was sent.
  const bool is_stored =
      get_range(key.substr(settings_.folder.size()), size - tail.size(), tail.size() + 1).value_or("") == tail;
  return is_stored ? Status() : completed.error();
}

Status Bucket::write(const std::string& name, archive::Source bytes, int64_t expected_size) {
  const std::string key = settings_.folder + name;
  archive::Portions portions(std::move(bytes));
  // Compression and encryption add less than a percent.
  const size_t part_size =
      std::max(kBucketPart, static_cast<size_t>(expected_size / int64_t{kMostParts - kMostParts / 100}));
  std::string first = TRY(portions.take(part_size));
  if (first.size() < part_size) {
    (void)TRY(ask("PUT", key, {}, std::move(first)));
    return {};
  }
  const std::string id = xml_text(TRY(ask("POST", key, {{"uploads", ""}})).body, "UploadId");
  const Status done = upload_parts(key, id, std::move(first), portions);
  if (!done) (void)ask("DELETE", key, {{"uploadId", id}});
  return done;
}

Result<std::string> Bucket::get_range(const std::string& name, uint64_t offset, uint64_t bytes) {
  std::string all;
  while (all.size() < bytes) {
    const uint64_t from = offset + all.size(), wanted = std::min<uint64_t>(bytes - all.size(), kBucketPart);
    const std::string range = std::to_string(from) + "-" + std::to_string(from + wanted - 1);
    http::ClientResponse answer = TRY(ask("GET", settings_.folder + name, {}, "", range));
    // A server may ignore the range, and send the whole object.
    const uint64_t skipped = answer.status == 206 ? 0 : from;
    if (answer.status == 416 || skipped >= answer.body.size()) break;
    if (all.empty() && skipped == 0 && answer.body.size() == bytes) return std::move(answer.body);
    all.append(answer.body, static_cast<size_t>(skipped), static_cast<size_t>(wanted));
    if (answer.body.size() - skipped < wanted) break;
  }
  return all;
}

Result<bool> Bucket::expires(const std::string& name) {
  const http::ClientResponse answer = TRY(ask("GET", settings_.folder + name, {}, "", "0-0"));
  return !answer.headers.get("x-amz-expiration").empty();
}

Status Bucket::remove(const std::string& name) {
  const auto answer = ask("DELETE", settings_.folder + name);
  return answer || answer.error().is(Reason::kNotFound) ? Status() : answer.error();
}

}  // namespace skerry::backup
