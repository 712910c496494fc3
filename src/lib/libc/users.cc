// User and group lookups, from /etc/passwd and /etc/group alone.
#include <grp.h>
#include <pwd.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

namespace skerry::libc {
namespace {

// As getpwnam_r returns: 0 with a null result if nothing matches, ERANGE if the buffer is too small.
template <class Entry, class Matches>
int find_entry(const char* path, int (*read)(FILE*, Entry*, char*, size_t, Entry**), Entry* entry, char* buffer,
               size_t size, Entry** result, Matches matches) {
  int error = ENOENT;
  if (FILE* file = std::fopen(path, "re")) {
    do error = read(file, entry, buffer, size, result);
    while (error == 0 && !matches());
    std::fclose(file);
  }
  if (error != 0) *result = nullptr;
  return error == ENOENT ? 0 : error;
}

}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier): these are glibc's names
extern "C" {

int getpwuid_r(uid_t uid, passwd* entry, char* buffer, size_t size, passwd** result) {
  return find_entry("/etc/passwd", ::fgetpwent_r, entry, buffer, size, result, [&] { return entry->pw_uid == uid; });
}

int getpwnam_r(const char* name, passwd* entry, char* buffer, size_t size, passwd** result) {
  return find_entry("/etc/passwd", ::fgetpwent_r, entry, buffer, size, result,
                    [&] { return std::strcmp(entry->pw_name, name) == 0; });
}

int getgrgid_r(gid_t gid, group* entry, char* buffer, size_t size, group** result) {
  return find_entry("/etc/group", ::fgetgrent_r, entry, buffer, size, result, [&] { return entry->gr_gid == gid; });
}

int getgrnam_r(const char* name, group* entry, char* buffer, size_t size, group** result) {
  return find_entry("/etc/group", ::fgetgrent_r, entry, buffer, size, result,
                    [&] { return std::strcmp(entry->gr_name, name) == 0; });
}

// glob() refers to these two for GLOB_TILDE, which Skerry does not use.
int __getpwnam_r(const char* name, passwd* entry, char* buffer, size_t size, passwd** result) {
  return getpwnam_r(name, entry, buffer, size, result);
}
int __getlogin_r(char*, size_t) { return ENXIO; }
}
// NOLINTEND(bugprone-reserved-identifier)

}  // namespace skerry::libc
