#include "sys/crun/seccomp_ranges.h"

#include <doctest/doctest.h>
#include <linux/filter.h>

#include <cstdint>
#include <cstring>
#include <random>
#include <vector>

namespace panal {

static std::string filter_bytes(const std::vector<sock_filter>& program) {
  return {reinterpret_cast<const char*>(program.data()), program.size() * sizeof(sock_filter)};
}

// Runs a program of jumps, additions and returns with `value` in the accumulator.
static uint32_t run_filter(const std::string& bytes, uint32_t value) {
  std::vector<sock_filter> program(bytes.size() / sizeof(sock_filter));
  std::memcpy(program.data(), bytes.data(), bytes.size());
  for (size_t i = 0;; ++i) {
    const sock_filter& step = program.at(i);
    if (step.code == (BPF_RET | BPF_K)) return step.k;
    if (step.code == (BPF_ALU | BPF_ADD | BPF_K)) value += step.k;
    if (step.code == (BPF_JMP | BPF_JA)) i += step.k;
    if (step.code == (BPF_JMP | BPF_JEQ | BPF_K)) i += value == step.k ? step.jt : step.jf;
    if (step.code == (BPF_JMP | BPF_JGT | BPF_K)) i += value > step.k ? step.jt : step.jf;
    if (step.code == (BPF_JMP | BPF_JGE | BPF_K)) i += value >= step.k ? step.jt : step.jf;
  }
}

// Returns runs of equality tests with other instructions between them, and jumps to arbitrary places. The
// operands are around 0, so that they include the largest values.
static std::vector<sock_filter> random_filter(std::mt19937& random) {
  constexpr uint32_t kLength = 256;
  std::vector<sock_filter> program;
  uint32_t target = 0;
  for (uint32_t next = 1; next < kLength; ++next) {
    const auto any_offset = [&] { return static_cast<uint8_t>(random() % (kLength - next)); };
    if (target < next || random() % 20 == 0) target = next + any_offset();
    sock_filter step{BPF_JMP | BPF_JEQ | BPF_K, static_cast<uint8_t>(target - next), 0,
                     static_cast<uint32_t>(random() % 24) - 12};
    const auto kind = random() % 100;
    if (kind == 0) step = {BPF_JMP | BPF_JA, 0, 0, any_offset()};
    if (kind == 1) step = {BPF_ALU | BPF_ADD | BPF_K, 0, 0, 1};
    if (kind == 2) step.jf = any_offset();
    if (kind == 3) step.code = BPF_JMP | BPF_JGT | BPF_K;
    if (kind >= 95) step = {BPF_RET | BPF_K, 0, 0, next};
    program.push_back(step);
  }
  program.push_back({BPF_RET | BPF_K, 0, 0, 0});
  return program;
}

TEST_CASE("consecutive system call numbers in a seccomp filter become one range") {
  std::vector<sock_filter> program;
  for (uint32_t number = 10; number < 110; ++number)
    program.push_back({BPF_JMP | BPF_JEQ | BPF_K, static_cast<uint8_t>(110 - number), 0, number});
  program.push_back({BPF_RET | BPF_K, 0, 0, 0});
  program.push_back({BPF_RET | BPF_K, 0, 0, 1});
  const std::string merged = merge_seccomp_ranges(filter_bytes(program));
  CHECK(merged.size() == 4 * sizeof(sock_filter));
  for (const uint32_t allowed : {10u, 11u, 109u}) CHECK(run_filter(merged, allowed) == 1);
  for (const uint32_t denied : {0u, 9u, 110u, UINT32_MAX}) CHECK(run_filter(merged, denied) == 0);
}

TEST_CASE("merging ranges does not change the result of a seccomp filter") {
  for (uint32_t seed = 0; seed < 300; ++seed) {
    CAPTURE(seed);
    std::mt19937 random(seed);
    const std::string original = filter_bytes(random_filter(random));
    const std::string merged = merge_seccomp_ranges(original);
    CHECK(merged.size() < original.size());
    for (int value = -20; value <= 20; ++value)
      REQUIRE(run_filter(merged, static_cast<uint32_t>(value)) ==
              run_filter(original, static_cast<uint32_t>(value)));
  }
}

TEST_CASE("a malformed seccomp filter is left for the kernel to reject") {
  const std::string beyond_end =
      filter_bytes({{BPF_JMP | BPF_JEQ | BPF_K, 1, 0, 7}, {BPF_RET | BPF_K, 0, 0, 0}});
  CHECK(merge_seccomp_ranges(beyond_end) == beyond_end);
  CHECK(merge_seccomp_ranges("short") == "short");
}

}  // namespace panal
