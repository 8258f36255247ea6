#include "engine/networks/listening_ports.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("listening ports are parsed from the socket tables in /proc") {
  const char* table =
      "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"
      "   0: 00000000:0BB8 00000000:0000 0A 00000000:00000000 00:00000000 00000000     0        0 12345 1\n"
      "   1: 0100007F:1F90 0100007F:C001 01 00000000:00000000 00:00000000 00000000     0        0 12346 1\n"
      "  10: 00000000000000000000000000000000:0050 00000000000000000000000000000000:0000 0A 0:0 0:0 0 0 0 "
      "1\n";
  CHECK(listening_ports(table) == std::set<uint16_t>{3000, 80});
  CHECK(listening_ports("").empty());

  const char* with_loopback =
      "   0: 0B00007F:0035 00000000:0000 0A\n"
      "   1: 0100007F:0BB8 00000000:0000 0A\n"
      "   2: 00000000000000000000000001000000:0BB9 00000000000000000000000000000000:0000 0A\n"
      "   3: 0701000A:0050 00000000:0000 0A\n"
      "   4: 0000000000000000FFFF00000100007F:0BBA 00000000000000000000000000000000:0000 0A\n";
  CHECK(listening_ports(with_loopback) == std::set<uint16_t>{53, 3000, 3001, 3002, 80});
  CHECK(listening_ports(with_loopback, ListenScope::kNotLoopback) == std::set<uint16_t>{80});
  CHECK(listening_ports(with_loopback, ListenScope::kLoopback) == std::set<uint16_t>{3000, 3001, 3002});
  CHECK(listening_ports("0:\n1: x 0A\n2: :zz 0:0 0A\n3: 0:FFFFF 0:0 0A\n: : : :\n").empty());
}

}  // namespace panal
