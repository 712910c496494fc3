#include "app/node/locked.h"

#include "app/node/enrolling.h"
#include "lib/base/backoff.h"
#include "lib/base/log.h"
#include "lib/base/thread.h"
#include "lib/crypto/sealed_box.h"
#include "lib/os/files.h"
#include "ops/enrollment/machine_key.h"

namespace skerry::app {

void wait_until_unlocked(const Layout& layout, const disk_key::KeyStore& store,
                         const std::optional<enrollment::Applicant::Settings>& hub) {
  SystemRandom random;
  Backoff pause(seconds(1), seconds(15));
  const std::string disk = disk_key::machine_of(store.id());
  // The key of the request is not stored, so that a copy of the disk cannot use its approval.
  std::optional<enrollment::Applicant> applicant;
  if (hub) applicant.emplace(*hub, random.bytes(crypt::kX25519KeyBytes));
  const std::string remedy = ". To unlock it here, give the output of `skerry hub machines recovery-key " + disk +
                             "` to `skerry secrets-encrypt unlock`";
  std::string problem;
  for (Status opened = store.open(); !opened; opened = store.open()) {
    std::string state = "the machine " + disk + " is locked, because " + opened.error().message;
    if (!os::exists(enrollment_state_file(layout))) show_enrollment_state(layout, state + remedy);  // The hub may hang.
    if (applicant) {
      enrollment::Facts facts = enrollment::read_hardware();
      facts.locked = disk;
      facts.problem = problem;
      const auto answer = applicant->ask(std::move(facts));
      if (answer && !answer->recovery_key.empty()) {
        const Status recovered = store.recover(answer->recovery_key);
        if (recovered) break;
        problem = "the recovery key from the hub does not unlock it: " + recovered.error().message;
      }
      state += answer ? ". It waits at the hub as " + applicant->fingerprint()
                      : ". It cannot ask the hub: " + answer.error().message;
    }
    show_enrollment_state(layout, state + remedy);
    sleep_for(pause.next());
  }
  LOG_INFO("enroll", "this machine is unlocked");
}

}  // namespace skerry::app
