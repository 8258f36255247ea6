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

TEST_CASE("the TCP table leaves out the listeners on loopback and the connections from it") {
  const TcpTable table = parse_tcp_table(
      "   0: 00000000:0050 00000000:0000 0A 0:0 0:0 0     0        0 11 1\n"
      "   1: 0100007F:0051 00000000:0000 0A 0:0 0:0 0     0        0 12 1\n"
      "   2: 0100007F:0050 0100007F:C001 01 0:0 0:0 0     0        0 13 1\n"
      "   3: 0701000A:0052 0801000A:C001 01 0:0 0:0 0     0        0 14 1\n"
      "   4: 0701000A:0053 0801000A:C002 06 0:0 0:0 0     0        0 0 1\n");
  CHECK(table.listeners == std::map<uint64_t, uint16_t>{{11, 80}});
  CHECK(table.connected_ports == std::set<uint16_t>{82});
}

}  // namespace panal
