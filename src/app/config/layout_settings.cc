#include "app/config/layout_settings.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "app/config/foreign_data.h"

namespace skerry::app {

bool is_replaced_by_data_dir(const Options& options, const std::string& system_directory) {
  if (::geteuid() == 0 || ::access(system_directory.c_str(), W_OK) == 0) return false;
  struct stat data {};
  if (::stat(options.text("data-dir").c_str(), &data) == 0) return data.st_uid == ::geteuid();
  return errno == ENOENT && options.given("data-dir");
}

Layout layout_of(const Options& options) {
  Layout layout;
  layout.data_dir = absolute_folder(options.text("data-dir"));
  layout.run_dir = absolute_folder(options.text("run-dir"));
  if (!options.given("run-dir") && is_replaced_by_data_dir(options, layout.run_dir))
    layout.run_dir = layout.data_dir + "/run";
  layout.instance = options.text("instance");
  return layout;
}

Result<Layout> make_layout(const Options& options) {
  Layout layout = layout_of(options);
  TRY(check_no_foreign_data(layout.data_dir));
  TRY(create_directories(layout));
  TRY(record_earlier_files(layout.data_dir));
  return layout;
}

}  // namespace skerry::app
