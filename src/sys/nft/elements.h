// Changes elements, which are the entries of nftables sets and maps, through netlink in atomic transactions.
// The rules themselves are static (sys/nft/nat_and_filter_tables.h), so only elements change at run time.
// Blocking, in the calling thread's namespace.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sys/nft/batch.h"

namespace panal::nft {

// Builds a key or value in register format. Each field of a concatenation is padded to 4 bytes. Addresses and
// ports are in network byte order, and marks, zones and slots in host byte order.
class Bytes {
 public:
  Bytes& ip4(const std::string& address);
  Bytes& ip(const std::string& address);  // IPv4 or IPv6.
  Bytes& port(uint16_t port);
  Bytes& protocol(const std::string& name);  // tcp, udp or sctp.
  Bytes& u32(uint32_t host_order);
  Bytes& u16(uint16_t host_order);
  Bytes& mac(const std::string& text);
  Bytes& ifname(const std::string& name);
  // Pads the last field. Call it after each field of a concatenation.
  Bytes& pad();
  const std::string& data() const { return data_; }

 private:
  template <class T>
  Bytes& append(const T& value);

  std::string data_;
};

// Returns the keys of a set's elements as raw bytes.
Result<std::vector<std::string>> list_set_keys(Family family, const std::string& table,
                                               const std::string& set);

class Transaction {
 public:
  void add(Family family, std::string table, std::string set, std::string key, std::string data = {});
  void add_goto(Family family, std::string table, std::string map, std::string key, std::string chain);
  // Adds the keys from `first` up to, but not including, `end` to a set with the flag "interval".
  void add_range(Family family, const std::string& table, const std::string& set, std::string first,
                 std::string end);
  // If the key does not exist, the whole transaction fails and changes nothing. It cannot remove a range.
  void remove(Family family, std::string table, std::string set, std::string key);
  void flush(Family family, std::string table, std::string set);
  bool empty() const { return items_.empty(); }
  Result<> commit();

 private:
  struct Item {
    enum class Kind { kAdd, kRemove, kFlush } kind;
    Family family;
    std::string table, set, key, data, chain;
    bool ends_range = false;
  };
  static void put_element(nlmsghdr* h, const Item& item);
  std::vector<Item> items_;
};

}  // namespace panal::nft
