#include "store/snapshots/sealing.h"

#include <memory>

#include "lib/crypto/box.h"

namespace skerry::backup {
namespace {

constexpr std::string_view kStreamMark = "skerry:stream:1\n";
constexpr size_t kStreamSalt = 16, kRecordText = 256 << 10, kLargestRecord = kRecordText + 64;

struct Records {
  explicit Records(archive::Source source) : in(std::move(source)) {}

  Result<std::string> write(std::string_view text) {
    SystemRandom random;
    const std::string box = TRY(crypt::seal(crypt::Method::kAesGcm, key, std::to_string(number++), text, random));
    std::string record;
    for (const int shift : {24, 16, 8, 0}) record += static_cast<char>(box.size() >> shift);
    return record + box;
  }

  Result<std::string> next_box() {
    size_t size = 0;
    const std::string length = TRY(in.take(4));
    for (const unsigned char c : length) size = size << 8 | c;
    const std::string box = TRY(in.take(std::min(size, kLargestRecord)));
    return box.size() == size ? box : "";
  }

  Result<std::string> open(const std::string& box) const {
    auto text = crypt::unseal(crypt::Method::kAesGcm, key, std::to_string(number), box);
    if (text) return text;
    return Error(Reason::kInvalid, "it has been changed or truncated since it was written");
  }

  archive::Portions in;
  std::string key, piece;
  uint64_t number = 0;
  bool ended = false;
};

}  // namespace

Result<archive::Source> sealed(archive::Source plain, const std::string& passphrase, const std::string& label) {
  auto records = std::make_shared<Records>(std::move(plain));
  const std::string salt = SystemRandom().bytes(kStreamSalt);
  records->key = TRY(crypt::key_from_secret(passphrase, salt));
  const std::string head = std::string(kStreamMark) + salt + TRY(records->write(label));
  const archive::Source body = [records]() -> Result<std::string_view> {
    if (records->ended) return std::string_view();
    const std::string text = TRY(records->in.take(kRecordText));
    records->ended = text.empty();
    return std::string_view(records->piece = TRY(records->write(text)));
  };
  return archive::one_after_another({archive::text_source(head), body});
}

Result<archive::Source> unsealed(archive::Source source, const std::vector<std::string>& passphrases,
                                 const std::string& label) {
  auto records = std::make_shared<Records>(std::move(source));
  if (TRY(records->in.take(kStreamMark.size())) != kStreamMark)
    return Error(Reason::kInvalid, "it was not written by Skerry, or by a newer version");
  const std::string salt = TRY(records->in.take(kStreamSalt)), first = TRY(records->next_box());
  for (const std::string& passphrase : passphrases) {
    records->key = TRY(crypt::key_from_secret(passphrase, salt));
    const auto has = records->open(first);
    if (!has) continue;
    if (!label.empty() && *has != label)
      return Error(Reason::kInvalid, "it was written as " + *has + ", and has been renamed since");
    return archive::Source([records]() -> Result<std::string_view> {
      if (records->ended) return std::string_view();
      ++records->number;
      records->piece = TRY(records->open(TRY(records->next_box())));
      records->ended = records->piece.empty();
      return std::string_view(records->piece);
    });
  }
  return Error(Reason::kBadRequest,
               "it is encrypted with another secret: set --s3-passphrase or, if its server had none, set --token to "
               "that server's token (with HA, the one that `skerry token server` printed)");
}

bool is_sealed_file(const std::string& path) {
  const auto file = archive::open_source(path);
  return file && (*file)().value_or("").starts_with(kStreamMark);
}

}  // namespace skerry::backup
