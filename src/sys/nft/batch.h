// Sends netlink messages to nftables and conntrack. The kernel applies a batch as one atomic transaction.
// Blocking, in the calling thread's namespace.
#pragma once
#include <cstdint>
#include <functional>
#include <string>

#include "base/fd.h"
#include "sys/netlink/attributes.h"

namespace panal::nft {

enum class Family : uint8_t { kAny = 0, kInet = 1, kIp = 2, kNetdev = 5, kBridge = 7, kIp6 = 10 };

// Opens a netfilter netlink socket that subscribes to the multicast `groups`.
Result<Fd> netfilter_socket(uint32_t groups = 0);
// Writes the netlink and netfilter headers of a request to `buffer`. `type` includes the subsystem.
nlmsghdr* put_request_header(char* buffer, int type, int flags, uint32_t sequence, Family family,
                             uint16_t resource = 0);

class Batch {
 public:
  Batch();
  // Adds an NFT_MSG_* message. `fill` writes its attributes, which must not exceed `max_bytes`.
  template <class F>
  void add(int type, int flags, Family family, size_t max_bytes, F fill) {
    const size_t start = out_.size();
    out_.resize(start + 64 + max_bytes);
    nlmsghdr* h = begin(start, type, flags, family);
    fill(h);
    out_.resize(start + MNL_ALIGN(h->nlmsg_len));
  }
  size_t size() const { return count_; }
  struct Failure {
    Error error;
    size_t message_index = 0;  // The position of the rejected message; also 0 after a socket error.
  };
  std::expected<void, Failure> commit();

 private:
  nlmsghdr* begin(size_t offset, int type, int flags, Family family);
  void add_delimiter(int type);
  std::string out_;
  size_t count_ = 0;
};

// Batches are sent from netlink ports in this range, far above all PIDs. That identifies the notifications
// that this daemon caused.
constexpr uint32_t kOwnPortBase = 0x50a00000, kOwnPortMask = 0xfff00000;

// Sends a dump request and calls `visit` for each response. `fill` adds attributes that select what to dump.
Result<> dump(int subsystem, int type, Family family, const std::function<void(const nlmsghdr*)>& visit,
              const std::function<void(nlmsghdr*)>& fill = nullptr);
// Like dump(), for a request that has a single response.
Result<> query(int subsystem, int type, Family family, const std::function<void(const nlmsghdr*)>& visit);

}  // namespace panal::nft
