#include "delivery/source/git_link.h"

#include <charconv>

#include "delivery/source/web.h"
#include "delivery/source/wire.h"
#include "lib/base/strings.h"

namespace skerry::source {

namespace {

class HttpLink final : public GitLink {
 public:
  explicit HttpLink(const Job& job) : web_(job), named_(job.origin.url) {}

  Status ask(const std::string& body, GitAnswer& answer) override {
    // Some hosts speak git only to agents of that name.
    WebRequest request{.headers = {{"Git-Protocol", "version=2"}, {"User-Agent", "git/2.0 (skerry)"}},
                       .body = body,
                       .authorization = web_.authorization(),
                       .sink = [&](std::string_view bytes) { return answer.add(bytes); }};
    request.url = body.empty() ? url_below(named_, "info/refs?service=git-upload-pack") : service_;
    request.anonymous = !same_site(named_, request.url);
    if (!body.empty()) {
      request.headers.set("Content-Type", "application/x-git-upload-pack-request");
      request.headers.set("Accept", "application/x-git-upload-pack-result");
    }
    const WebAnswer came = TRY(web_.send(std::move(request)));
    TRY(came.ok());
    if (body.empty()) service_ = resolve_url(came.url, "../git-upload-pack");
    if (!answer.ended())
      return Error(Reason::kServiceUnavailable,
                   "the response of " + url_to_show(came.url) + " is cut short, or is not a Git response");
    return {};
  }

 private:
  Web web_;
  const std::string named_;
  std::string service_;  // after the greeting's redirects
};

}  // namespace

std::string git_packet(const std::string& line) { return hex_encode(wire_number(line.size() + 5, 2)) + line + "\n"; }

Status GitAnswer::add(std::string_view bytes) {
  if (ended_) return {};
  std::string_view rest = waiting_.append(bytes);
  while (!ended_ && rest.size() >= 4) {
    size_t size = 0;
    if (std::from_chars(rest.data(), rest.data() + 4, size, 16).ptr != rest.data() + 4)
      return Error(Reason::kInvalid, "the server does not speak git's smart protocol at this URL");
    if (size > rest.size()) break;
    const std::string_view packet = rest.substr(4, std::max<size_t>(size, 4) - 4);
    rest.remove_prefix(4 + packet.size());
    if (packet.starts_with("ERR ")) return Error(Reason::kNotFound, "the server says: " + one_line(packet.substr(4)));
    if (size == 0) ended_ = is_whole_();
    if (!packet.empty()) TRY(on_packet_(packet));
  }
  waiting_.erase(0, waiting_.size() - rest.size());
  return {};
}

std::unique_ptr<GitLink> link_by_http(const Job& job) { return std::make_unique<HttpLink>(job); }

}  // namespace skerry::source
