#include "node/images/image_folder.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "lib/base/backoff.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/json/json.h"
#include "lib/os/being_written.h"
#include "lib/os/file_version.h"
#include "lib/os/files.h"
#include "node/runtime/url_image.h"

namespace skerry::agent {
namespace {

constexpr size_t kMaxList = 1 << 20, kMaxReferences = 10000, kMaxFiles = 1000;
constexpr Backoff kPauses(seconds(10), seconds(300));
constexpr milliseconds kUnwatchedPause = seconds(60);

bool is_list(const std::string& name) { return name.ends_with(".txt"); }

// Empty: not a file of ours.
std::string mark_of(const std::string& path) {
  struct stat st {};
  if (::stat(path.c_str(), &st) != 0 || !S_ISREG(st.st_mode)) return "";
  return std::to_string(st.st_size) + " " + std::to_string(st.st_mtim.tv_sec) + "." +
         std::to_string(st.st_mtim.tv_nsec) + " " + std::to_string(st.st_ino);
}

}  // namespace

Result<std::vector<std::string>> parse_image_list(std::string_view text) {
  std::vector<std::string> out;
  for (const auto& [number, whole] : TRY(user_lines(text))) {
    const std::string_view line = trim(std::string_view(whole).substr(0, whole.find('#')));
    std::string where = "line " + std::to_string(number) + ": ";
    if (out.size() >= kMaxReferences)
      return Error(Reason::kInvalid, where + "more than " + std::to_string(kMaxReferences) + " images");
    if (line.size() > 1024) return Error(Reason::kInvalid, where + "each line must be an image reference");
    if (const Status valid = runtime::check_image_name(line); !valid)
      return Error(Reason::kInvalid,
                   where + "\"" + runtime::image_to_show(std::string(line)) + "\": " + valid.error().message);
    if (std::find(out.begin(), out.end(), line) == out.end()) out.emplace_back(line);
  }
  return out;
}

ImageFolder::ImageFolder(runtime::Runtime& runtime, std::string directory, std::string state_file, const Clock& clock,
                         Tell tell)
    : runtime_(runtime),
      directory_(std::move(directory)),
      state_file_(std::move(state_file)),
      clock_(clock),
      tell_(std::move(tell)),
      wake_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  load();
}

ImageFolder::~ImageFolder() { stop(); }

void ImageFolder::stop() {
  stopping_ = true;
  uint64_t one = 1;
  (void)!::write(wake_.get(), &one, sizeof one);
  thread_.join();
}

void ImageFolder::import_archives() {
  watch();  // first, so that nothing that comes meanwhile is missed
  scan(false);
}

void ImageFolder::start() {
  if (!thread_.joinable()) thread_ = Thread("images", [this] { run(); });
}

void ImageFolder::watch() {
  if (inotify_) return;
  os::Fd fd(inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
  if (!fd) return;
  constexpr uint32_t kEvents =
      IN_CLOSE_WRITE | IN_MOVED_TO | IN_MOVED_FROM | IN_DELETE | IN_DELETE_SELF | IN_MOVE_SELF | IN_ONLYDIR;
  if (inotify_add_watch(fd.get(), directory_.c_str(), kEvents) < 0) {
    if (errno != ENOENT && first_)
      LOG_WARN("images",
               "cannot watch " << directory_ << ", polling every minute: " << errno_error("inotify", errno).message);
    return;
  }
  inotify_ = std::move(fd);
}

void ImageFolder::run() {
  Backoff pause = kPauses;
  while (!stopping_) {
    watch();
    unsettled_ = false;
    bool again = scan(true);
    milliseconds timeout(-1);
    if (!inotify_) timeout = kUnwatchedPause;
    if (again) timeout = pause.next();
    else pause.reset();
    if (unsettled_) timeout = os::kWriteSettleTime;
    pollfd fds[] = {{wake_.get(), POLLIN, 0}, {inotify_ ? inotify_.get() : -1, POLLIN, 0}, {other_.first, POLLIN, 0}};
    if (stopping_ || ::poll(fds, 3, static_cast<int>(timeout.count())) <= 0) continue;
    if (fds[2].revents) other_.second();
    if (!(fds[1].revents & POLLIN)) continue;
    pause.reset();
    alignas(inotify_event) char buffer[8192];
    for (ssize_t n; (n = ::read(inotify_.get(), buffer, sizeof buffer)) > 0;)
      for (char* p = buffer; p < buffer + n;) {
        auto* event = reinterpret_cast<inotify_event*>(p);
        p += sizeof *event + event->len;
        if (!(event->mask & (IN_DELETE_SELF | IN_MOVE_SELF | IN_IGNORED))) continue;
        inotify_ = os::Fd();  // another directory may come under that name
        p = buffer + n;
      }
  }
}

bool ImageFolder::scan(bool with_lists) {
  std::vector<std::string> names = os::list_directory(directory_).value_or(std::vector<std::string>());
  std::erase_if(names, [](auto& n) { return n.starts_with("."); });
  if (names.size() > kMaxFiles) {
    LOG_WARN("images",
             directory_ << " holds " << names.size() << " files; only the first " << kMaxFiles << " are read");
    names.resize(kMaxFiles);
  }
  bool again = false, gone = false;
  for (auto it = files_.begin(); it != files_.end();) {
    const bool there = std::find(names.begin(), names.end(), it->first) != names.end();
    gone = gone || !there;
    it = there ? std::next(it) : files_.erase(it);
  }
  // Archives first: a list may name what they hold.
  std::stable_partition(names.begin(), names.end(), [](auto& n) { return !is_list(n); });
  for (auto& name : names) {
    if (stopping_) return false;
    if (is_list(name) && !with_lists) continue;
    const std::string path = directory_ + "/" + name, mark = mark_of(path);
    if (mark.empty()) continue;
    File& file = files_[name];
    // `cp -p` over an archive of the same size changes only the version. Earlier releases stored none.
    const std::string version = os::file_version(path);
    if (file.version.empty()) file.version = version;
    const bool same = file.mark == mark && file.version == version;
    // Images that somebody removed come back with the next start, not before: whoever removed them meant it.
    const bool missing = first_ && !present(file);
    if (same && !missing && !file.again) continue;
    if (os::being_written(path, clock_)) {
      unsettled_ = unsettled_ || !inotify_;
      continue;
    }
    if (!same) file.complaint.clear();
    file.mark = mark;
    file.version = version;
    file.again = false;
    if (is_list(name)) pull(name, file);
    else import(name, file);
    save_and_pin();  // at once: a collection of unused images may be near
    again = again || file.again;
  }
  if (with_lists) first_ = false;
  if (gone || !told_pins_) save_and_pin();
  return again;
}

void ImageFolder::complain(const std::string& name, File& file, const std::string& what, bool again) {
  file.again = again;
  if (file.complaint == what) return;
  file.complaint = what;
  LOG_WARN("images", name << ": " << what);
  if (tell_) tell_("Warning", is_list(name) ? "ImageListFailed" : "ImageArchiveFailed", name + ": " + what);
}

void ImageFolder::import(const std::string& name, File& file) {
  auto images = runtime_.import_images(directory_ + "/" + name);
  if (!images) {
    // A bad archive stays one until it changes; a full disk may become empty.
    complain(name, file, images.error().message,
             !images.error().is(Reason::kInvalid) && !images.error().is(Reason::kNotFound));
    return;
  }
  file.complaint.clear();
  file.images.clear();
  file.names.clear();
  for (auto& image : *images) {
    file.images.push_back(image.id);
    file.names.append_range(image.repo_tags);
    LOG_INFO("images", "imported " << (image.repo_tags.empty() ? image.id : skerry::join(image.repo_tags, ", "))
                                   << " from " << name);
  }
}

void ImageFolder::pull(const std::string& name, File& file) {
  auto text = os::read_file(directory_ + "/" + name, kMaxList);
  if (!text) return complain(name, file, text.error().message, false);
  auto references = parse_image_list(*text);
  if (!references) return complain(name, file, references.error().message, false);
  file.images.clear();
  file.names = *references;
  std::vector<std::string> failed;
  std::string why;
  for (auto& reference : *references) {
    if (stopping_) {
      file.again = true;  // or the next start would take the list for done
      return;
    }
    auto have = runtime_.find_image(reference);
    if (have && *have) {
      file.images.push_back((*have)->id);
      continue;
    }
    auto pulled = runtime_.pull_image_if_allowed(reference, {});
    if (pulled) {
      file.images.push_back(pulled->id);
      LOG_INFO("images", "pulled " << runtime::image_to_show(reference) << " for " << name);
    } else {
      failed.push_back(reference);
      why = pulled.error().message;
    }
  }
  if (failed.empty()) file.complaint.clear();
  else
    complain(name, file,
             std::to_string(failed.size()) + " of " + std::to_string(references->size()) +
                 " images could not be pulled yet: " + why,
             true);
}

bool ImageFolder::present(const File& file) {
  return std::all_of(file.images.begin(), file.images.end(), [&](auto& id) {
    auto have = runtime_.find_image(id);
    return have && have->has_value();
  });
}

std::vector<std::string> archives_with(const std::string& state_file, const std::string& image_id) {
  const Json root = json::parse_json(os::read_file(state_file, 8 << 20).value_or("")).value_or(Json());
  std::vector<std::string> found;
  for (auto& [name, entry] : json::object_or_empty(json::find(root, "files")).items())
    for (const std::string& id : json::strings(json::find(entry, "images")))
      if (const std::string path = json::str(root, "directory") + "/" + name;
          id == image_id && !is_list(name) && mark_of(path) == json::str(entry, "mark"))
        found.push_back(path);
  return found;
}

void ImageFolder::load() {
  auto text = os::read_file(state_file_, 8 << 20);
  if (!text) return;
  auto root = json::parse_json(*text);
  if (!root) return;  // all is imported again
  for (auto& [name, entry] : json::object_or_empty(json::find(*root, "files")).items()) {
    File& file = files_[name];
    file.mark = json::str(entry, "mark");
    file.version = json::str(entry, "version");
    file.names = json::strings(json::find(entry, "names"));
    for (auto& id : json::array_or_empty(json::find(entry, "images")))
      if (id.is_string()) file.images.push_back(id.get<std::string>());
  }
}

void ImageFolder::save_and_pin() {
  Json entries = Json::object();
  std::set<std::string> pinned;
  for (auto& [name, file] : files_) {
    pinned.insert(file.images.begin(), file.images.end());
    for (const std::string& reference : file.names)
      if (const auto image = runtime_.find_image(reference); image && *image) pinned.insert((*image)->id);
    // What went wrong is found out anew, and told again, by the next start.
    entries[name] = {{"mark", file.complaint.empty() && !file.again ? file.mark : ""},
                     {"version", file.version},
                     {"images", file.images},
                     {"names", file.names}};
  }
  if (Status s = runtime_.pin_images(pinned); !s) LOG_WARN("images", "cannot pin images: " << s.error().message);
  else told_pins_ = true;
  std::string text = json::dump(Json{{"files", std::move(entries)}, {"directory", directory_}});
  auto before = os::read_file(state_file_, 8 << 20);
  if (before && *before == text) return;
  if (Status s = os::write_file_atomic(state_file_, text, 0600); !s) LOG_WARN("images", s.error().message);
}

}  // namespace skerry::agent
