#include "lib/os/crash_log.h"

#include <link.h>
#include <setjmp.h>
#include <sys/prctl.h>
#include <ucontext.h>
#include <unistd.h>
#include <unwind.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <new>

#include "lib/base/architecture.h"
#include "lib/base/sanitized.h"

// NOLINTNEXTLINE(bugprone-reserved-identifier): the linker defines them
extern "C" const char __executable_start[], etext[];

namespace skerry::os {
namespace {

constexpr int kMaxCrashFrames = 48, kFewCrashFrames = 6, kScannedStackWords = 2048;

bool is_code_address(uintptr_t value) {
  return value > reinterpret_cast<uintptr_t>(__executable_start) && value < reinterpret_cast<uintptr_t>(etext);
}

// What has been added to the addresses in the executable's symbols.
uintptr_t load_offset() {
  const auto* header = reinterpret_cast<const ElfW(Ehdr)*>(__executable_start);
  return header->e_type == ET_DYN ? reinterpret_cast<uintptr_t>(header) : 0;
}

// A line that is built without allocating. What does not fit is dropped.
class CrashLine {
 public:
  CrashLine& text(const char* s) {
    for (; *s != '\0' && size_ < sizeof bytes_ - 1; ++s) bytes_[size_++] = *s < ' ' ? '?' : *s;
    return *this;
  }
  CrashLine& number(uint64_t value, unsigned base = 10, int width = 1) {
    char digits[24] = {};
    char* first = digits + sizeof digits - 1;
    for (; value != 0 || width > 0; value /= base, --width) *--first = "0123456789abcdef"[value % base];
    return text(first);
  }
  CrashLine& address(uintptr_t value) { return text(" 0x").number(value, 16); }
  CrashLine& code_address(uintptr_t value) { return address(is_code_address(value) ? value - load_offset() : value); }
  void write() {
    bytes_[size_] = '\n';
    [[maybe_unused]] const ssize_t n = ::write(STDERR_FILENO, bytes_, size_ + 1);
  }

 private:
  char bytes_[2048] = {};
  size_t size_ = 0;
};

struct CrashRegisters {
  uintptr_t pc, sp, link;  // link: the return address, on processors that keep it in a register
};

// A signal handler can reach nothing but globals. Only the thread in `reporter` uses the members after it.
struct CrashState {
  const char* version = nullptr;
  const char* commit = nullptr;
  std::atomic<pid_t> reporter{0};
  CrashLine line;
  CrashRegisters registers{};
  int frames = 0;
  sigjmp_buf after_fault{};
};
constinit CrashState g_crash;

CrashRegisters registers_of(const mcontext_t& m) {
#if defined(__x86_64__)
  return {static_cast<uintptr_t>(m.gregs[REG_RIP]), static_cast<uintptr_t>(m.gregs[REG_RSP]), 0};
#elif defined(__aarch64__)
  return {m.pc, m.sp, m.regs[30]};
#else
  return {m.arm_pc, m.arm_sp, m.arm_lr};
#endif
}

const char* crash_signal_name(int signal) {
  switch (signal) {
    case SIGSEGV:
      return "SIGSEGV";
    case SIGBUS:
      return "SIGBUS";
    case SIGILL:
      return "SIGILL";
    case SIGFPE:
      return "SIGFPE";
    case SIGTRAP:
      return "SIGTRAP";
    default:
      return "SIGABRT";
  }
}

// As lib/base/log.h writes it. gmtime_r takes a lock.
void add_crash_time(CrashLine& line) {
  timespec now{};
  ::clock_gettime(CLOCK_REALTIME, &now);
  const auto unix_s = static_cast<uint64_t>(now.tv_sec);
  const std::chrono::year_month_day date(std::chrono::sys_days(std::chrono::days(unix_s / 86400)));
  line.number(static_cast<uint64_t>(static_cast<int>(date.year())), 10, 4).text("-");
  line.number(static_cast<unsigned>(date.month()), 10, 2).text("-");
  line.number(static_cast<unsigned>(date.day()), 10, 2).text("T");
  line.number(unix_s / 3600 % 24, 10, 2).text(":").number(unix_s / 60 % 60, 10, 2).text(":");
  line.number(unix_s % 60, 10, 2).text(".").number(static_cast<uint64_t>(now.tv_nsec / 1'000'000), 10, 3).text("Z");
}

// A return address is that of the instruction after the call, which may belong to another line. Bit 0 marks Thumb code.
uintptr_t call_site(uintptr_t return_address) {
  return (sizeof(uintptr_t) == 4 ? return_address & ~uintptr_t{1} : return_address) - 1;
}

// Skips the handler's own frames, up to and including the interrupted one.
_Unwind_Reason_Code add_crash_frame(_Unwind_Context* context, void*) {
  const uintptr_t ip = _Unwind_GetIP(context);
  if (g_crash.frames > 0 && ip != 0) g_crash.line.code_address(call_site(ip));
  if (g_crash.frames > 0 || ip == g_crash.registers.pc) ++g_crash.frames;
  return g_crash.frames < kMaxCrashFrames ? _URC_NO_REASON : _URC_END_OF_STACK;
}

// For where unwinding stops early: at a wild jump, or in C code without unwind tables, which is most of it on armhf.
// Some of these values are left over from earlier calls.
void add_stack_scan() {
  g_crash.line.text("; code addresses on the stack:");
  if (is_code_address(g_crash.registers.link)) g_crash.line.code_address(call_site(g_crash.registers.link));
  // NOLINTNEXTLINE(performance-no-int-to-ptr)
  const auto* stack = reinterpret_cast<const volatile uintptr_t*>(g_crash.registers.sp);
  for (int i = 0; i < kScannedStackWords && g_crash.frames < kMaxCrashFrames; ++i) {
    const uintptr_t word = stack[i];
    if (!is_code_address(word)) continue;
    g_crash.line.code_address(call_site(word));
    ++g_crash.frames;
  }
}

void describe_crash(int signal, const siginfo_t& info) {
  char thread[17] = {};
  ::prctl(PR_GET_NAME, thread);
  CrashLine& line = g_crash.line;
  add_crash_time(line);
  line.text(" E crash: ").text(crash_signal_name(signal));
  if (info.si_code > 0) line.text(" at").address(reinterpret_cast<uintptr_t>(info.si_addr));
  else if (info.si_pid != ::getpid()) line.text(" sent by process ").number(static_cast<uint64_t>(info.si_pid));
  line.text(" in thread ").text(thread).text(", skerry ").text(g_crash.version).text(" (").text(g_crash.commit);
  line.text(", ").text(kArchitecture.data()).text("); backtrace:").code_address(g_crash.registers.pc);
}

void on_crash(int signal, siginfo_t* info, void* context) {
  pid_t reporter = 0;
  if (!g_crash.reporter.compare_exchange_strong(reporter, ::gettid())) {
    if (reporter == ::gettid()) ::siglongjmp(g_crash.after_fault, 1);  // reading a corrupt stack has faulted
    for (;;) ::pause();                                                // the other thread ends the process
  }
  g_crash.registers = registers_of(static_cast<ucontext_t*>(context)->uc_mcontext);
  describe_crash(signal, *info);
  if (sigsetjmp(g_crash.after_fault, 0) == 0) _Unwind_Backtrace(add_crash_frame, nullptr);
  if (g_crash.frames < kFewCrashFrames)
    if (sigsetjmp(g_crash.after_fault, 0) == 0) add_stack_scan();
  g_crash.line.write();
  ::signal(signal, SIG_DFL);
  ::raise(signal);
  ::_exit(128 + signal);  // process 1 is not killed by its own signals
}

}  // namespace

SignalStack::SignalStack() {
  stack_t stack{};
  stack.ss_sp = bytes_;
  stack.ss_size = sizeof bytes_;
  ::sigaltstack(&stack, nullptr);
}

SignalStack::~SignalStack() {
  stack_t none{};
  none.ss_flags = SS_DISABLE;
  ::sigaltstack(&none, nullptr);
}

void install_crash_log(const char* version, const char* commit) {
  if (kSanitized) return;
  g_crash.version = version;
  g_crash.commit = commit;
  alignas(SignalStack) static char main_stack[sizeof(SignalStack)];
  new (main_stack) SignalStack;  // never destroyed: destructors that run at exit can crash too
  struct sigaction action {};
  action.sa_sigaction = on_crash;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER;
  for (const int signal : kCrashSignals) ::sigaction(signal, &action, nullptr);
}

}  // namespace skerry::os
