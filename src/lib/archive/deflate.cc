#include "lib/archive/deflate.h"

#include <zlib.h>

#include <algorithm>
#include <bit>

namespace skerry::tree {

namespace {

void give_input(z_stream& stream, std::string_view bytes) {
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
}

int run_into(std::string& out, int (*step)(z_streamp, int), z_stream& stream, int flush) {
  char buffer[8192];
  stream.next_out = reinterpret_cast<Bytef*>(buffer);
  stream.avail_out = sizeof buffer;
  const int code = step(&stream, flush);
  out.append(buffer, sizeof buffer - stream.avail_out);
  return code;
}

}  // namespace

Result<std::string> compress(std::string_view content, Wrapping wrapping) {
  // Most files are small, and zlib's usual tables take 256 kB.
  const int window = std::clamp(static_cast<int>(std::bit_width(content.size() + 262)), 10, 15);
  z_stream stream{};
  int code = deflateInit2(&stream, 6, Z_DEFLATED, window + (wrapping == Wrapping::kGzip ? 16 : 0), window - 7,
                          Z_DEFAULT_STRATEGY);
  give_input(stream, content);
  std::string out;
  while (code == Z_OK) code = run_into(out, deflate, stream, Z_FINISH);
  deflateEnd(&stream);
  if (code != Z_STREAM_END) return internal_error("no memory to compress with");
  return out;
}

Result<std::string> decompress(const std::function<std::string_view()>& more, size_t bound, size_t* unused) {
  z_stream stream{};
  int code = inflateInit(&stream);
  std::string out;
  while (code == Z_OK && out.size() <= bound) {
    if (stream.avail_in == 0) give_input(stream, more());
    code = run_into(out, inflate, stream, Z_NO_FLUSH);
  }
  if (unused) *unused = stream.avail_in;
  inflateEnd(&stream);
  if (code != Z_STREAM_END || out.size() > bound) return Error(Reason::kInvalid, "compressed data is damaged");
  return out;
}

}  // namespace skerry::tree
