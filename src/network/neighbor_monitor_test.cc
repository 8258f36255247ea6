#include "network/neighbor_monitor.h"

#include <doctest/doctest.h>

namespace panal {

namespace {

/// Rounds with neighbours whose lines a test cuts.
struct Line {
  Neighbours neighbours;
  std::set<std::string> nodes{"a", "b"}, busy{"a", "b"}, cut;
  MonoTime now{1h};
  std::vector<std::string> asked;
  std::vector<std::set<std::string>> under_way =
      std::vector<std::set<std::string>>(1);  // longer: a long line

  void round() {
    std::set<std::string> answered = under_way.front();
    under_way.erase(under_way.begin());
    neighbours.meet(nodes);
    asked = neighbours.round(busy, answered, now);
    std::set<std::string> answers(asked.begin(), asked.end());
    for (const auto& name : cut) answers.erase(name);
    under_way.push_back(answers);
    now += Neighbours::kRound;
  }
  void rounds(int count) {
    for (int i = 0; i < count; ++i) round();
  }
  int rounds_until(bool silent) {
    int count = 0;
    for (; neighbours.silent().contains("a") != silent && count < 1000; ++count) round();
    return count;
  }
};

}  // namespace

TEST_CASE("a neighbour that falls silent is noticed within 0.6 s, and used again when it answers") {
  Line line;
  line.rounds(10);
  CHECK(line.neighbours.silent().empty());
  line.cut = {"a"};
  CHECK(line.rounds_until(true) * Neighbours::kRound <= 600ms);
  CHECK(line.neighbours.silent() == std::set<std::string>{"a"});
  line.cut = {};
  CHECK(line.rounds_until(false) * Neighbours::kRound <= 1s);
}

TEST_CASE("two lost answers are no silence, and make it ask more often") {
  Line line;
  line.rounds(5);
  line.cut = {"a"};
  line.rounds(3);
  CHECK(std::count(line.asked.begin(), line.asked.end(), "a") == 3);
  CHECK(std::count(line.asked.begin(), line.asked.end(), "b") == 1);
  line.cut = {};
  line.rounds(20);
  CHECK(line.neighbours.silent().empty());
}

TEST_CASE("a neighbour that comes and goes must answer longer each time") {
  Line line;
  line.rounds(5);
  int last = 0;
  for (int fall = 0; fall < 5; ++fall) {
    line.cut = {"a"};
    line.rounds_until(true);
    line.cut = {};
    const int needed = line.rounds_until(false);
    CHECK(needed > last);
    last = needed;
  }
  line.now += 10min;  // forgiven
  line.cut = {"a"};
  line.rounds_until(true);
  line.cut = {};
  CHECK(line.rounds_until(false) <= 5);
}

TEST_CASE("who has never answered is not given up, and hardly asked without need") {
  Line line;
  line.cut = {"a", "b"};
  line.rounds(50);
  CHECK(line.neighbours.silent().empty());
  line.busy = {};
  int asked = 0;
  for (int i = 0; i < 100; ++i) {
    line.round();
    asked += static_cast<int>(line.asked.size());
  }
  CHECK(asked <= 2 * 16);
  asked = 0;
  for (int i = 0; i < 4000; ++i) {  // ten minutes
    line.round();
    asked += static_cast<int>(line.asked.size());
  }
  CHECK(asked <= 2 * 16);
}

TEST_CASE("thousands who never answer are asked at once, and then ten in a second at most") {
  Line line;
  line.busy = line.nodes = {};
  line.now = MonoTime{5min};  // the machine has just started
  for (int i = 0; i < 3000; ++i) line.nodes.insert(std::to_string(i));
  line.cut = line.nodes;
  line.round();
  CHECK(line.asked.size() == 3000);
  size_t asked = 0;
  for (int i = 0; i < 4000; ++i) {  // ten minutes
    line.round();
    asked += line.asked.size();
  }
  CHECK(asked >= 3000);
  CHECK(asked <= 6000);
}

TEST_CASE("who is known and not sent to is not asked") {
  Line line;
  line.busy = {};
  line.rounds(10);
  CHECK(line.asked.empty());
}

TEST_CASE("a long line is no silence") {
  Line line;
  line.under_way.resize(6);  // 0.9 s
  line.rounds(30);
  CHECK(line.neighbours.silent().empty());
  line.busy = {};
  line.rounds(30);
  line.busy = {"a", "b"};
  line.rounds(30);
  CHECK(line.neighbours.silent().empty());
  line.cut = {"a"};
  line.rounds_until(true);
  CHECK(line.neighbours.silent() == std::set<std::string>{"a"});
}

TEST_CASE("a dead node that nothing is sent to is asked now and then, until it is back") {
  Line line;
  line.rounds(10);
  line.cut = {"a"};
  line.rounds_until(true);
  line.busy = {};
  int asked = 0;
  for (int i = 0; i < 100; ++i) {
    line.round();
    asked += static_cast<int>(line.asked.size());
  }
  CHECK(asked > 5);
  CHECK(asked <= 16);
  line.cut = {};
  CHECK(line.rounds_until(false) < 40);
}

TEST_CASE("a node that has left the tables is forgotten") {
  Line line;
  line.rounds(5);
  line.cut = {"a"};
  line.rounds_until(true);
  line.nodes = {"b"};
  line.round();
  CHECK(line.neighbours.silent().empty());
}

}  // namespace panal
