#include "net/certificates/issuer.h"

#include "kube/client/controller.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "net/certificates/directory.h"
#include "net/certificates/keys.h"
#include "net/certificates/secret.h"
#include "net/certificates/wishes.h"

namespace skerry::issuer {
namespace {

constexpr char kLookKey[] = "wishes";  // the other keys are Secrets'
constexpr milliseconds kLetCharterFollow{200};
// Timers do not hear that the clock is set.
constexpr milliseconds kLongestRest = std::chrono::minutes(10);
// Events are deleted after an hour, and a reconcile may come kLongestRest late.
constexpr std::chrono::minutes kRepeatWarningAfter{45};
constexpr size_t kMostOrdersAtOnce = 3;

class Issuer final : public client::AddOn, client::Reconciler {
 public:
  Issuer(client::AddOnContext& context, Settings settings)
      : context_(context),
        client_(context.client),
        settings_(std::move(settings)),
        events_(client_, context.executor, "skerry-issuer"),
        controller_("issuer", *this, context.executor, kMostOrdersAtOnce + 1),
        wishes_(context, settings_, events_, [this] { controller_.enqueue_after(kLookKey, kLetCharterFollow); }),
        board_(client_, context.caches.of(api::kNodes), context.metrics, context.clock, waiter()) {
    for (const IssuerSettings& issuer : settings_.issuers)
      if (!issuer.directory.empty())
        directories_.try_emplace(issuer.name, issuer, client_, board_, context.clock, waiter());
    context.caches.of(api::kSecrets).add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      if (const std::string key = (after ? after : before)->key(); wishes_.find(key)) controller_.enqueue(key);
    });
  }

  void start() override {
    (void)board_.set("", {});  // what a server has left that ended during an order
    controller_.start();
  }

  void stop() override {
    {
      std::lock_guard l(mutex_);
      stopping_ = true;
    }
    stopped_.notify_all();
    for (auto& entry : directories_) entry.second.stop();
    controller_.stop();
    events_.stop();
  }

 private:
  struct Job {
    std::string key, ns, name;
    Wish wish;
  };

  Board::Wait waiter() {
    return [this](milliseconds time) -> Status {
      std::unique_lock l(mutex_);
      if (!stopped_.wait_for(l, time, [&] { return stopping_; })) return {};
      return Error(Reason::kServiceUnavailable, "the server is stopping");
    };
  }

  static client::Outcome after(std::chrono::nanoseconds time) {
    return {std::clamp(std::chrono::ceil<milliseconds>(time), milliseconds(1000), kLongestRest)};
  }

  // A warning is repeated only before its Event expires.
  void tell(const Job& job, const char* reason, const std::string& what, const std::string& addition = "") {
    const bool good = reason == std::string_view("CertificateIssued");
    const MonoTime now = context_.clock.mono();
    {
      auto told = told_.lock();
      auto& [last, at] = (*told)[job.key];
      if (!good && last == what && now < at + kRepeatWarningAfter) return;
      last = what;
      at = now;
    }
    for (const client::ObjectReference& about : job.wish.of)
      events_.record(about, good ? "Normal" : "Warning", reason, "Secret " + job.name + ": " + what + addition);
  }

  Result<client::Outcome> reconcile(const client::Key& key) override {
    if (key == kLookKey) {
      if (const MonoTime now = context_.clock.mono(); now >= repeat_refusals_at_) {
        wishes_.forget_refusals();
        repeat_refusals_at_ = now + kRepeatWarningAfter;
      }
      for (const std::string& secret : TRY(wishes_.look())) {
        told_.lock()->erase(secret);
        controller_.enqueue(secret);
      }
      return wishes_.has_refusals() ? after(kLongestRest) : client::Outcome{};
    }
    const auto wish = wishes_.find(key);
    if (!wish) return client::Outcome{};
    const auto [ns, name] = api::split_key(key);
    const Job job{key, ns, name, *wish};
    const auto outcome = wish->issuer->directory.empty() ? sign(job) : order(job);
    if (outcome || outcome.error().is(Reason::kConflict)) return outcome;
    tell(job, "CertificateFailed", outcome.error().message);
    return after(seconds(60));
  }

  // Null: there is none yet.
  Result<Json> own_secret(const Job& job) {
    const auto there = client_.get(api::kSecrets, job.ns, job.name);
    if (!there) return there.error().is(Reason::kNotFound) ? Result<Json>(Json()) : there.error();
    Json secret = (*there)->json();
    if (is_ours(secret)) return secret;
    return Error(Reason::kForbidden,
                 "Skerry did not write it and leaves it alone; delete it to have Skerry issue a certificate");
  }

  Status write(const Job& job, const auth::KeyPair& pair, const std::string& authority, bool dry_run = false) {
    api::Request request;
    Json secret = TRY(own_secret(job));
    request.verb = secret.is_null() ? api::Verb::kCreate : api::Verb::kUpdate;
    if (!secret.is_null()) request.name = job.name;
    request.gvr = api::kSecrets;
    request.ns = job.ns;
    request.options.dry_run = dry_run;
    request.body = filled(std::move(secret), job.name, *job.wish.issuer, pair, authority);
    (void)TRY(client_.send(std::move(request)));
    if (dry_run) return {};
    const auto info = TRY(auth::parse_certificate(pair.cert_pem));
    tell(job, "CertificateIssued",
         "a certificate of the issuer " + job.wish.issuer->name + " until " + format_rfc3339(info.not_after) + " for " +
             join(job.wish.hosts, ", ").substr(0, 700));
    return {};
  }

  // Made when it is first needed. An administrator may put his own into the Secret.
  Result<auth::Authority> authority_of(const IssuerSettings& issuer) {
    const std::string name = kIssuersPrefix + issuer.name;
    std::lock_guard l(founding_);
    auto secret = client_.get(api::kSecrets, kIssuersNamespace, name);
    if (!secret && secret.error().is(Reason::kNotFound)) {
      const auth::KeyPair pair = TRY(make_authority("Skerry " + issuer.name + " " + context_.random.name_suffix(8)));
      Json fresh;
      fresh["type"] = "kubernetes.io/tls";
      fresh["metadata"]["name"] = name;
      fresh["data"]["tls.crt"] = base64_encode(pair.cert_pem);
      fresh["data"]["tls.key"] = base64_encode(pair.key_pem);
      secret = client_.create(api::kSecrets, kIssuersNamespace, fresh);
    }
    auth::KeyPair pair = pair_in(TRY(std::move(secret))->json());
    if (const auto info = certificate_for(pair, {}); !info || !info->ca)
      return Error(Reason::kBadRequest, "the Secret kube-system/" + name + " holds no valid CA");
    return auth::Authority::from_pem(std::move(pair));
  }

  Result<client::Outcome> sign(const Job& job) {
    const Json secret = TRY(own_secret(job));
    const auth::Authority authority = TRY(authority_of(*job.wish.issuer));
    const WallTime now = context_.clock.now();
    const Term term = term_of(secret, *job.wish.issuer, job.wish.hosts, authority.cert_pem());
    if (now < term.due) return after(term.due - now);
    auth::CertificateSpec spec;
    spec.common_name = job.wish.hosts[0].size() <= 64 ? job.wish.hosts[0] : "Skerry ingress";
    spec.dns_names = job.wish.hosts;
    spec.server = true;
    TRY(write(job, TRY(authority.issue(spec, now)), authority.cert_pem()));
    return after(kLongestRest);
  }

  Result<client::Outcome> order(const Job& job) {
    Directory& directory = directories_.at(job.wish.issuer->name);
    const Term term = term_of(TRY(own_secret(job)), *job.wish.issuer, job.wish.hosts, "");
    // Long before its certificate began, our clock is wrong, and only the directory knows whether it is due.
    const WallTime now = directory.now();
    if (now < term.due && now + std::chrono::hours(1) > term.begins) return after(term.due - now);
    TRY(write(job, {}, "", true));  // no order for what could not be kept

    // One for each namespace: a tenant whose names take long holds up nobody else.
    if (auto busy = ordering_.lock(); busy->size() == kMostOrdersAtOnce || !busy->insert(job.ns).second)
      return after(seconds(1));
    const auto outcome = directory.obtain({job.ns, job.wish.hosts}, term.due);
    ordering_.lock()->erase(job.ns);
    if (!outcome) return outcome.error();
    if (outcome->pair) {
      Status written = write(job, *outcome->pair, "");
      if (!written) written = write(job, *outcome->pair, "");  // somebody may have touched it just then
      TRY(std::move(written));
    } else if (!outcome->why.empty()) {
      tell(job, outcome->reason, outcome->why,
           "; the next try is in " + format_duration(std::chrono::ceil<seconds>(outcome->again)));
    }
    return after(outcome->again);
  }

  client::AddOnContext& context_;
  client::Client& client_;
  const Settings settings_;
  client::EventRecorder events_;
  client::Controller controller_;
  Wishes wishes_;
  Board board_;
  std::map<std::string, Directory> directories_;                           // by issuer; fixed
  Guarded<std::map<std::string, std::pair<std::string, MonoTime>>> told_;  // by Secret: what, and when
  MonoTime repeat_refusals_at_{};                                          // for kLookKey only
  Guarded<std::set<std::string>> ordering_;                                // namespaces
  Mutex founding_;

  Mutex mutex_;  // guards stopping_
  ConditionVariable stopped_;
  bool stopping_ = false;
};

}  // namespace

std::unique_ptr<client::AddOn> make_issuer(client::AddOnContext& context, Settings settings) {
  return std::make_unique<Issuer>(context, std::move(settings));
}

}  // namespace skerry::issuer
