// `skerry version`: what this executable is and what is inside.
#include <unistd.h>
#include <zstd.h>

#include <iostream>
#include <string>

#include "app/commands/command_line.h"
#include "app/commands/commands.h"
#include "app/commands/usage.h"
#include "embedded/licenses_zst.h"
#include "embedded/version.h"
#include "kube/api/version.h"
#include "lib/base/architecture.h"
#include "lib/os/files.h"

namespace skerry::app {

namespace {

int print_licenses() {
  auto packed = embedded::licenses_zst();
  // The frame does not tell its size: it was written from a pipe.
  ZSTD_DStream* stream = ZSTD_createDStream();
  ZSTD_inBuffer in{packed.data(), packed.size(), 0};
  std::string text, piece(ZSTD_DStreamOutSize(), '\0');
  size_t left = 1;
  while (left != 0 && !ZSTD_isError(left)) {
    ZSTD_outBuffer out{piece.data(), piece.size(), 0};
    left = ZSTD_decompressStream(stream, &out, &in);
    text.append(piece, 0, out.pos);
    if (in.pos == in.size && out.pos == 0) break;
  }
  ZSTD_freeDStream(stream);
  if (left != 0) {
    std::cerr << "skerry version: the notices cannot be unpacked"
              << (ZSTD_isError(left) ? std::string(": ") + ZSTD_getErrorName(left) : "") << "\n";
    return 1;
  }
  // Not through std::cout, which would escape the form feeds of the license texts.
  (void)os::write_all(STDOUT_FILENO, text);  // a pager may be closed early
  return 0;
}

}  // namespace

int run_version(const Args& args) {
  if (!args.empty() && args[0] == "--licenses") return print_licenses();
  if (const auto code = handle_usage("version", args)) return *code;
  if (!args.empty()) {
    std::cerr << "skerry version: " << wrong_arguments("version", args).message << "\n";
    return 2;
  }
  std::cout << "skerry version v" << embedded::kVersion << " (" << embedded::kGitCommit << ", " << embedded::kCommitDate
            << ")\n"
            << "architecture: linux/" << kArchitecture << (kArchitecture == "arm" ? "/v7" : "") << "\n"
            << "kubernetes: " << api::kKubernetesVersion << "\n"
            << "libraries: " << embedded::kLibraries << "\n"
            << "compiler: " << embedded::kCompiler << "\n"
            << "`skerry version --licenses` prints the third-party license notices.\n";
  return 0;
}

}  // namespace skerry::app
