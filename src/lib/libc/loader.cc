// The dynamic loader's entry points, all of which fail. OpenSSL refers to the public ones for engines and providers.
// Static glibc always refers to the internal ones: fork() links the NSS module table, and stdio links gconv.

// NOLINTBEGIN(bugprone-reserved-identifier): these are glibc's names
extern "C" {

void* dlopen(const char*, int) { return nullptr; }
void* dlsym(void*, const char*) { return nullptr; }
int dlclose(void*) { return -1; }
int dladdr(const void*, void*) { return 0; }
const char* dlerror() { return "Skerry does not load shared libraries"; }

void* __libc_dlopen_mode(const char*, int) { return nullptr; }
void* __libc_dlsym(void*, const char*) { return nullptr; }
void* __libc_dlvsym(void*, const char*, const char*) { return nullptr; }
int __libc_dlclose(void*) { return -1; }

// Destructors of thread_local objects refer to this, and glibc defines it beside the loader. Null means the executable.
void* _dl_find_dso_for_object(unsigned long) { return nullptr; }
}
// NOLINTEND(bugprone-reserved-identifier)
