// swarm-agents runs many simulated workers in one process for bench/swarm. Each has its own certificate,
// connection and session, and runs the real agent with fake containers.
//
//     swarm-agents MANAGER:2377 JOIN-TOKEN COUNT [FIRST]
//
// It prints a line when all workers have joined, and runs until it is killed.
#include <signal.h>
#include <sys/resource.h>

#include <cstdio>

#include "agent/agent.h"
#include "base/log.h"
#include "base/text.h"
#include "base/version.h"
#include "ca/join_messages.h"
#include "ca/join_token.h"
#include "fake_executor.h"
#include "filtering_transport.h"
#include "sys/loop/asio_loop.h"
#include "sys/rpc/grpc_transport.h"
#include "sys/tls/openssl_crypto.h"

namespace panal::agents {
namespace {

constexpr size_t kMaxConcurrentJoins = 16;  // A manager accepts 32 from one address.

struct Swarm {
  std::string manager;
  JoinToken token;
};

class SimulatedNode {
 public:
  // `join_transport` has no identity and is used only for the join request.
  SimulatedNode(AsioLoop& loop, Crypto& crypto, Transport& join_transport, const Swarm& swarm, int number)
      : loop_(loop),
        crypto_(crypto),
        join_transport_(join_transport),
        swarm_(swarm),
        address_(fmt::format("10.{}.{}.{}", 128 + (number >> 16), number >> 8 & 255, number & 255)),
        executor_(loop, fmt::format("agent{}", number)) {}

  Task<Result<>> join() {
    CO_TRY(const KeyPair csr, crypto_.create_csr(""));
    const JoinRequest join_request{swarm_.token.secret, csr.certificate, "", "", kVersion};
    CO_TRY(const std::string response,
           co_await join_transport_.call_pinned(swarm_.manager, kJoinMethod, encode_json(join_request),
                                                swarm_.token.fingerprint, 60s));
    CO_TRY(const auto joined, decode_json<JoinResponse>(response));
    CO_TRYV(real_.set_identity(joined.certificate, csr.key, joined.ca));
    for (const auto& [id, address] : joined.managers) managers_.push_back(address);
    agent_.emplace(Agent::Deps{loop_, transport_, executor_, joined.node_id, address_,
                               [this] { return managers_; },
                               [this](const Assignments& assignments) { update_managers(assignments); },
                               [] { return std::pair{std::string(), uint64_t{0}}; }});
    agent_->start();
    co_return Result<>{};
  }

 private:
  void update_managers(const Assignments& assignments) {
    if (assignments.managers.empty()) return;
    managers_.clear();
    for (const auto& [id, address] : assignments.managers) managers_.push_back(address);
  }

  AsioLoop& loop_;
  Crypto& crypto_;
  Transport& join_transport_;
  const Swarm& swarm_;
  const std::string address_;
  GrpcTransport real_{loop_};
  FilteringTransport transport_{real_};
  FakeExecutor executor_;
  std::vector<std::string> managers_;
  std::optional<Agent> agent_;
};

class Fleet {
 public:
  Fleet(AsioLoop& loop, Swarm swarm, int count, int first)
      : loop_(loop), swarm_(std::move(swarm)), next_(first), end_(first + count) {}

  Task<void> join_all() {
    Scope joining;
    for (size_t i = 0; i < kMaxConcurrentJoins; ++i) joining.spawn(join_loop());
    co_await joining.join();
    std::printf("%zu agents have joined\n", agents_.size());
    std::fflush(stdout);
  }

 private:
  Task<void> join_loop() {
    while (next_ < end_) {
      const auto agent = std::make_shared<SimulatedNode>(loop_, *crypto_, join_transport_, swarm_, next_++);
      agents_.push_back(agent);
      for (;;) {
        const auto joined = co_await agent->join();
        if (joined) break;
        log::warn("an agent has not joined yet", {{"error", joined.error().message}});
        co_await loop_.sleep(1s);
      }
    }
  }

  AsioLoop& loop_;
  const std::unique_ptr<Crypto> crypto_ = make_openssl_crypto();
  GrpcTransport join_transport_{loop_};
  const Swarm swarm_;
  int next_;
  const int end_;
  std::vector<std::shared_ptr<SimulatedNode>> agents_;
};

void raise_file_limit() {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return;
  files.rlim_cur = files.rlim_max;
  (void)::setrlimit(RLIMIT_NOFILE, &files);
}

int run(const std::vector<std::string>& args) {
  const auto count = args.size() > 2 ? parse_int(args[2]) : std::nullopt;
  const auto first = args.size() > 3 ? parse_int(args[3]) : 1;
  const auto token = args.size() > 2 ? parse_join_token(args[1]) : fail(Code::kInvalid, "no token");
  if (!count || !first || !token || *count < 1 || *first < 1 || *count + *first > 1 << 22) {
    std::fputs("usage: swarm-agents MANAGER:2377 JOIN-TOKEN COUNT [FIRST]\n", stderr);
    return 2;
  }
  raise_file_limit();
  AsioLoop loop;
  Fleet crowd(loop, {args[0], *token}, static_cast<int>(*count), static_cast<int>(*first));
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
