// Checked files: small files that nothing else could replace (keys, certificates, the list of images) outlive damage.
//
// The file stays what it is, for earlier versions, other programs and people. A twin in `.twins/` beside it holds a
// second copy, a checksum, and the file's size, inode and time. The twin replaces a file whose content has changed
// although its inode and time have not, or has changed as no edit would change it, for example to nothing. Any other
// change counts as an edit, which the twin follows. Whichever version loses is kept in `.twins/previous/`.
// A twin need not be synced.
#pragma once

#include <string>
#include <string_view>

#include "lib/os/files.h"

namespace skerry::os {

// write_file_atomic(), and the twin if there is room for it.
Status write_checked(const std::string& path, std::string_view data, mode_t mode = 0600);
// read_file(), of which a file without a twin notices nothing. Gone if both are damaged.
Result<std::string> read_checked(const std::string& path, size_t bound = kDefaultReadBound);
// For a file that is never deleted on purpose. Call it before check_files_in().
void restore_if_missing(const std::string& path);
// Removes the twin and the previous versions too.
Status remove_checked(const std::string& path);

// Mends the small files of one directory, whoever has written them and will read them; gives twins to those that have
// none, and sets aside twins whose file has gone. Not for a directory in which somebody is writing.
void check_files_in(const std::string& directory);

}  // namespace skerry::os
