#include "ops/disk_import/convert.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "lib/base/strings.h"
#include "lib/json/json.h"
#include "lib/os/tools.h"
#include "ops/disk_import/helper_program.h"

namespace skerry::disk_import {
namespace {

constexpr size_t kLargestImageInfo = 16 << 20;

// QEMU before version 10 takes the size of most VHDs from their geometry, which leaves out the end of the disk.
std::string image_argument(const std::string& path, const std::string& format) {
  if (format != "vpc") return path;
  return "json:" + json::dump(json::object_of("driver", format, "force_size_calc", "current_size", "file",
                                              json::object_of("driver", "file", "filename", path)));
}

Result<Json> image_info(const std::string& path, const std::string& format) {
  const std::vector<std::string> argv = {"qemu-img", "info", "--output=json",
                                         "-f",       format, image_argument(path, format)};
  const auto program = TRY(HelperProgram::start(argv, -1));
  for (std::string text; text.size() < kLargestImageInfo;) {
    const auto output = TRY(program->read());
    if (output && output->empty()) return json::parse_json(text);
    text += output.value_or("");
  }
  return Error(Reason::kInvalid, "the image has too many extents");
}

// The files of a vmdk image.
const Json& extents_of(const Json& info) {
  return json::list_of(json::find(info, {"format-specific", "data"}), "extents");
}

bool is_file_beside(const std::string& extent, const std::string& image) {
  namespace fs = std::filesystem;
  std::error_code error;
  const fs::path real = fs::canonical(extent, error);
  return !error && fs::is_regular_file(real, error) &&
         fs::equivalent(real.parent_path(), fs::path(image).parent_path(), error);
}

Status check_is_self_contained(const Json& info, const std::string& path) {
  const std::string remedy = ". If you trust it, make it self-contained with qemu-img convert -O qcow2";
  if (const std::string backing = json::str(info, "backing-filename"); !backing.empty())
    return Error(Reason::kInvalid, "the image names the backing file " + backing + remedy);
  for (const Json& extent : extents_of(info))
    if (const std::string name = json::str(extent, "filename"); name != path && !is_file_beside(name, path))
      return Error(Reason::kInvalid, "the image names " + name + ", which is not a file in its directory" + remedy);
  return {};
}

Status check_file_has(const std::string& path, int64_t bytes) {
  std::error_code is_device;
  const uintmax_t size = std::filesystem::file_size(path, is_device);
  if (is_device || std::cmp_less_equal(bytes, size)) return {};
  return Error(Reason::kInvalid, "the image is truncated: a file of " + std::to_string(size) +
                                     " bytes should have at least " + std::to_string(bytes) + ". Copy it again");
}

// Returns the file that holds this offset of the disk.
std::string file_at(const Json& info, const std::string& path, int64_t offset) {
  for (const Json& extent : extents_of(info)) {
    offset -= json::integer(extent, "virtual-size");
    if (offset < 0) return json::str(extent, "filename");
  }
  return path;
}

// qemu-img converts a truncated vmdk, vdi or qcow image without an error, with zeros for what is missing. Its map is
// an array of flat objects, and may be too large to hold.
Status check_is_complete(const Json& info, const std::string& path, const std::string& format, Progress& progress) {
  const std::vector<std::string> argv = {"qemu-img", "map",  "--output=json",
                                         "-f",       format, image_argument(path, format)};
  const auto program = TRY(HelperProgram::start(argv, -1));
  for (std::string text;;) {
    TRY(progress.advance(0));
    const auto output = TRY(program->read());
    if (output && output->empty()) return {};
    text += output.value_or("");
    size_t close = 0;
    for (size_t open = 0; (open = text.find('{', close)) != text.npos && text.find('}', open) != text.npos;) {
      close = text.find('}', open) + 1;
      const Json range = TRY(json::parse_json(text.substr(open, close - open)));
      if (!range.contains("offset")) continue;
      TRY(check_file_has(file_at(info, path, json::integer(range, "start")),
                         json::integer(range, "offset") + json::integer(range, "length")));
    }
    text.erase(0, close);
  }
}

// qemu-img prints its progress as "    (12.34/100%)\r".
std::optional<int64_t> last_percentage(std::string_view output) {
  const size_t open = output.rfind('('), point = output.rfind('.');
  if (open == output.npos || point == output.npos || point < open) return std::nullopt;
  return parse_int(output.substr(open + 1, point - open - 1));
}

}  // namespace

std::string path_for_qemu_img(int fd) {
  std::error_code ignored;
  return "/proc/" + std::filesystem::read_symlink("/proc/self", ignored).string() + "/fd/" + std::to_string(fd);
}

// QEMU takes a name that starts with a slash literally, whatever commas or colons it contains.
Status convert_to_qcow2(const std::string& path, const std::string& format, int output, Progress& progress) {
  if (!os::has_tool("qemu-img"))
    return Error(Reason::kNotFound,
                 "converting this format needs qemu-img. Install it on this machine (the package is "
                 "qemu-utils or qemu-img)");
  const Json info = TRY(image_info(path, format));
  TRY(check_is_self_contained(info, path));
  const auto size = static_cast<uint64_t>(json::integer(info, "virtual-size"));
  progress.begin("Converting", size);
  TRY(check_is_complete(info, path, format, progress));
  const std::vector<std::string> argv = {"qemu-img",
                                         "convert",
                                         "-p",
                                         "-f",
                                         format,
                                         "-O",
                                         "qcow2",
                                         image_argument(path, format),
                                         path_for_qemu_img(output)};
  const auto program = TRY(HelperProgram::start(argv, -1));
  for (int64_t percent = 0;;) {
    TRY(progress.advance(size / 100 * percent));
    const auto printed = TRY(program->read());
    if (printed && printed->empty()) break;
    percent = last_percentage(printed.value_or("")).value_or(percent);
  }
  progress.finish();
  return {};
}

}  // namespace skerry::disk_import
