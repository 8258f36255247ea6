#include "sys/nft/request_counter.h"

#include <endian.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>

#include <cstring>

#include "sys/nft/batch.h"

namespace panal::nft {

static constexpr std::string_view kTable = "requests";

// Counts a request each time the container replies to data that it has received over TCP. The last packet of
// each write has the PSH flag, and a packet without payload never does. The bit 0x04000000 of the
// connection's mark is set from the request until the response. The other bits belong to the container.
std::string request_counter_table() {
  return R"(table inet requests { }
delete table inet requests
table inet requests {
  counter answered { }
  chain asked {
    type filter hook input priority 0; policy accept;
    iifname != "lo" tcp flags & psh == psh ct direction original ct mark set ct mark | 0x04000000
  }
  chain answers {
    type filter hook output priority 0; policy accept;
    tcp flags & psh == psh ct direction reply ct mark & 0x04000000 != 0 ct mark set ct mark & 0xfbffffff counter name "answered"
  }
}
)";
}

// Returns the packet count in the NFTA_OBJ_DATA attribute of a counter object.
static uint64_t packets_of(const nlattr* data) {
  uint64_t packets = 0;
  each_nested(data, [&](const nlattr* a) {
    if (mnl_attr_get_type(a) == NFTA_COUNTER_PACKETS) packets = be64toh(mnl_attr_get_u64(a));
  });
  return packets;
}

Result<std::optional<uint64_t>> read_request_counter() {
  std::optional<uint64_t> count;
  const auto read_message = [&](const nlmsghdr* h) {
    bool is_own = false;
    const nlattr* data = nullptr;
    each_attribute(h, sizeof(nfgenmsg), [&](const nlattr* a) {
      if (mnl_attr_get_type(a) == NFTA_OBJ_TABLE) is_own = mnl_attr_get_str(a) == kTable;
      if (mnl_attr_get_type(a) == NFTA_OBJ_DATA) data = a;
    });
    if (is_own && data) count = packets_of(data);
  };
  TRYV(dump(NFNL_SUBSYS_NFTABLES, NFT_MSG_GETOBJ, Family::kInet, read_message));
  return count;
}

}  // namespace panal::nft
