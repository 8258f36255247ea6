// swarm-agents: many simulated workers in one process, for bench/swarm. Each has a certificate, a connection
// and a session of its own, and runs the product's worker; its containers are pretended.
//
//     swarm-agents MANAGER:2377 JOIN-TOKEN COUNT [FIRST]
//
// Writes a line when all have joined, and goes on until it is killed.
#include <signal.h>
#include <sys/resource.h>

#include <cstdio>

#include "agent/agent.h"
#include "base/log.h"
#include "base/text.h"
#include "base/version.h"
#include "ca/join_token.h"
#include "fake_executor.h"
#include "filtering_transport.h"
#include "node/join_messages.h"
#include "sys/loop/asio_loop.h"
#include "sys/rpc/grpc_transport.h"
#include "sys/tls/openssl_crypto.h"

namespace panal::agents {
namespace {

constexpr size_t kJoinAtOnce = 16;  // a manager lets 32 in from one address

struct Swarm {
  std::string manager;
  JoinToken token;
};

class Agent {
 public:
  /// `stranger`: a transport without an identity, for whoever is about to join.
  Agent(AsioLoop& loop, Crypto& crypto, Transport& stranger, const Swarm& swarm, int number)
      : loop_(loop),
        crypto_(crypto),
        stranger_(stranger),
        swarm_(swarm),
        address_(fmt::format("10.{}.{}.{}", 128 + (number >> 16), number >> 8 & 255, number & 255)),
        engine_(loop, fmt::format("agent{}", number)) {}

  Task<Result<>> join() {
    CO_TRY(const KeyPair request, crypto_.make_request(""));
    const JoinRequest ask{swarm_.token.secret, request.certificate, "", "", kVersion};
    CO_TRY(const std::string reply,
           co_await stranger_.call_pinned(swarm_.manager, "/panal.Join/Certificate", to_text(ask),
                                          swarm_.token.fingerprint, 60s));
    CO_TRY(const auto joined, from_text<JoinReply>(reply));
    CO_TRYV(real_.set_identity(joined.certificate, request.key, joined.ca));
    for (const auto& [id, address] : joined.managers) managers_.push_back(address);
    worker_.emplace(Worker::Parts{loop_, transport_, engine_, joined.node_id, address_,
                                  [this] { return managers_; },
                                  [this](const Assignments& told) { take_managers(told); },
                                  [] { return std::pair{std::string(), uint64_t{0}}; }});
    worker_->start();
    co_return Result<>{};
  }

 private:
  void take_managers(const Assignments& told) {
    if (told.managers.empty()) return;
    managers_.clear();
    for (const auto& [id, address] : told.managers) managers_.push_back(address);
  }

  AsioLoop& loop_;
  Crypto& crypto_;
  Transport& stranger_;
  const Swarm& swarm_;
  const std::string address_;
  GrpcTransport real_{loop_};
  SparingTransport transport_{real_};
  PretendedEngine engine_;
  std::vector<std::string> managers_;
  std::optional<Worker> worker_;
};

class Crowd {
 public:
  Crowd(AsioLoop& loop, Swarm swarm, int count, int first)
      : loop_(loop), swarm_(std::move(swarm)), next_(first), end_(first + count) {}

  Task<void> join_all() {
    Scope joining;
    for (size_t i = 0; i < kJoinAtOnce; ++i) joining.spawn(join_some());
    co_await joining.join();
    std::printf("%zu agents have joined\n", agents_.size());
    std::fflush(stdout);
  }

 private:
  Task<void> join_some() {
    while (next_ < end_) {
      const auto agent = std::make_shared<Agent>(loop_, *crypto_, stranger_, swarm_, next_++);
      agents_.push_back(agent);
      for (;;) {
        const auto joined = co_await agent->join();
        if (joined) break;
        log::warn("msg=\"an agent has not joined yet\" error=\"{}\"", joined.error().message);
        co_await loop_.sleep(1s);
      }
    }
  }

  AsioLoop& loop_;
  const std::unique_ptr<Crypto> crypto_ = make_openssl_crypto();
  GrpcTransport stranger_{loop_};
  const Swarm swarm_;
  int next_;
  const int end_;
  std::vector<std::shared_ptr<Agent>> agents_;
};

void raise_file_limit() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  files.rlim_cur = files.rlim_max;
  (void)::setrlimit(RLIMIT_NOFILE, &files);
}

int run(const std::vector<std::string>& words) {
  const auto count = words.size() > 2 ? parse_int(words[2]) : std::nullopt;
  const auto first = words.size() > 3 ? parse_int(words[3]) : 1;
  const auto token = words.size() > 2 ? parse_join_token(words[1]) : fail(Code::kInvalid, "no token");
  if (!count || !first || !token || *count < 1 || *first < 1 || *count + *first > 1 << 22) {
    std::fputs("usage: swarm-agents MANAGER:2377 JOIN-TOKEN COUNT [FIRST]\n", stderr);
    return 2;
  }
  raise_file_limit();
  AsioLoop loop;
  Crowd crowd(loop, {words[0], *token}, static_cast<int>(*count), static_cast<int>(*first));
  Scope scope;
  scope.spawn(crowd.join_all());
  loop.run();
  return 0;
}

}  // namespace
}  // namespace panal::agents

int main(int argc, char** argv) {
  ::signal(SIGPIPE, SIG_IGN);
  return panal::agents::run({argv + 1, argv + argc});
}
