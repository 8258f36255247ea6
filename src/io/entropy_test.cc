#include "io/entropy.h"

#include <doctest/doctest.h>

#include <deque>

namespace panal {
namespace {

// Returns the given prefixes in order, each padded with the byte 0xff.
class ScriptedEntropy final : public Entropy {
 public:
  explicit ScriptedEntropy(std::deque<std::string> prefixes) : prefixes_(std::move(prefixes)) {}

  std::string bytes(size_t count) override {
    std::string result = std::move(prefixes_.front());
    prefixes_.pop_front();
    result.resize(count, '\xff');
    return result;
  }

 private:
  std::deque<std::string> prefixes_;
};

TEST_CASE("entropy: the short form of an ID is never a number") {
  ScriptedEntropy entropy({"\x12\x34\x56\x78\x90\x12", "\x12\x34\x56\x78\x90\x1a"});
  CHECK(entropy.hex_id() == "12345678901a" + std::string(52, 'f'));
}

}  // namespace
}  // namespace panal
