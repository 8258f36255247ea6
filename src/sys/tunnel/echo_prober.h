// Sends ICMP echo requests from a sandbox, which is the path of a network namespace. All concurrent calls
// share one socket, which the first call opens.
#pragma once
#include <map>

#include "io/tunnel.h"
#include "sys/loop/asio_loop.h"

namespace panal {

class EchoProber {
 public:
  using RoundTrips = std::vector<std::optional<Duration>>;
  EchoProber(AsioLoop& loop, Scope& scope, std::string sandbox)
      : loop_(loop), scope_(scope), sandbox_(std::move(sandbox)) {}

  // Sends all requests at once. Returns their round-trip times in the same order, with nullopt for each one
  // that got no reply within `timeout`.
  Task<Result<RoundTrips>> echo(std::vector<EchoRequest> requests, Duration timeout);
  // Closes the socket, which would keep a removed sandbox alive. Running calls time out.
  void close();

 private:
  struct Call {
    RoundTrips round_trips;
    size_t unanswered = 0;
    Event answered;
  };
  struct Pending {
    Call* call;
    size_t index;  // Of the request in its call.
    std::string address;
    MonoTime sent_at;
  };

  Result<> open();
  Task<void> receive_replies(std::shared_ptr<DatagramSocket> socket);

  AsioLoop& loop_;
  Scope& scope_;
  const std::string sandbox_;
  std::shared_ptr<DatagramSocket> socket_;
  std::map<uint64_t, Pending> pending_;  // By the token that the reply repeats.
  uint64_t next_token_ = 0;
};

}  // namespace panal
