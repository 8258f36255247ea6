// Who is connected, or about to be. A newcomer always comes in: where there are too many of its kind, or too
// many at all, the one that has been here longest goes. So nobody who says nothing keeps others out.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

namespace panal {

class Visitors {
 public:
  Visitors(size_t most, size_t most_of_one) : most_(most), most_of_one_(most_of_one) {}

  using Ticket = uint64_t;
  /// `who`: an address, or a node. `close` is called when it has to go; it leaves all the same.
  Ticket enter(const std::string& who, std::function<void()> close);
  void leave(Ticket ticket);
  size_t count() const { return all_.size(); }

 private:
  struct Visit {
    std::string who;
    std::function<void()> close;
  };
  void send_away(Ticket ticket);

  const size_t most_, most_of_one_;
  Ticket last_ = 0;
  std::map<Ticket, Visit> all_;  // in order of coming
  std::map<std::string, std::set<Ticket>> of_;
};

}  // namespace panal
