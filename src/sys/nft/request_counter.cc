#include "sys/nft/request_counter.h"

#include "sys/nft/attributes.h"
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

Result<std::optional<uint64_t>> read_request_counter() {
  std::optional<uint64_t> count;
  const auto read_message = [&](const nlmsghdr* h) {
    const nlattr* packets = find_attribute(find_attribute(h, NFTA_OBJ_DATA), NFTA_COUNTER_PACKETS);
    if (packets && text_of(find_attribute(h, NFTA_OBJ_TABLE)) == kTable)
      count = be64toh(mnl_attr_get_u64(packets));
  };
  TRYV(dump(NFNL_SUBSYS_NFTABLES, NFT_MSG_GETOBJ, Family::kInet, read_message));
  return count;
}

}  // namespace panal::nft
