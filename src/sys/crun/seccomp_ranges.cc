#include "sys/crun/seccomp_ranges.h"

#include <linux/filter.h>

#include <cstdint>
#include <cstring>
#include <optional>
#include <set>
#include <vector>

#include "base/check.h"

namespace panal {

namespace {

constexpr uint16_t kJumpAlways = BPF_JMP | BPF_JA;
constexpr uint16_t kJumpIfEqual = BPF_JMP | BPF_JEQ | BPF_K;
constexpr uint16_t kJumpIfGreater = BPF_JMP | BPF_JGT | BPF_K;
constexpr uint16_t kJumpIfAtLeast = BPF_JMP | BPF_JGE | BPF_K;

// An instruction whose successors are indexes into the program instead of offsets.
struct BpfInstruction {
  uint16_t code = 0;
  uint32_t operand = 0;
  size_t if_true = 0, if_false = 0;  // Both are the next index unless the instruction jumps.

  bool is_jump() const { return BPF_CLASS(code) == BPF_JMP; }
};

using BpfProgram = std::vector<BpfInstruction>;

// Returns nullopt if the last instruction is incomplete or a jump leads beyond the end.
std::optional<BpfProgram> decode_bpf(std::string_view bytes) {
  if (bytes.size() % sizeof(sock_filter) != 0) return std::nullopt;
  BpfProgram program(bytes.size() / sizeof(sock_filter));
  for (size_t i = 0; i < program.size(); ++i) {
    sock_filter raw{};
    std::memcpy(&raw, bytes.data() + i * sizeof raw, sizeof raw);
    BpfInstruction& instruction = program[i];
    instruction = {raw.code, raw.k, i + 1, i + 1};
    if (!instruction.is_jump()) continue;
    const size_t true_offset = raw.code == kJumpAlways ? raw.k : raw.jt;
    const size_t false_offset = raw.code == kJumpAlways ? raw.k : raw.jf;
    const size_t remaining = program.size() - (i + 1);
    if (true_offset >= remaining || false_offset >= remaining) return std::nullopt;
    instruction.if_true += true_offset;
    instruction.if_false += false_offset;
  }
  return program;
}

// Encodes the program without the instructions that are marked as removed. No jump gets longer, so each
// offset still fits.
std::string encode_bpf(const BpfProgram& program, const std::vector<bool>& removed) {
  std::vector<size_t> new_index(program.size() + 1);
  for (size_t i = 0; i < program.size(); ++i) new_index[i + 1] = new_index[i] + (removed[i] ? 0 : 1);

  std::string bytes;
  for (size_t i = 0; i < program.size(); ++i) {
    if (removed[i]) continue;
    const BpfInstruction& instruction = program[i];
    const size_t true_offset = new_index[instruction.if_true] - new_index[i + 1];
    const size_t false_offset = new_index[instruction.if_false] - new_index[i + 1];
    sock_filter raw{.code = instruction.code, .k = instruction.operand};
    if (instruction.code == kJumpAlways) {
      raw.k = static_cast<uint32_t>(true_offset);
    } else if (instruction.is_jump()) {
      CHECK(true_offset <= UINT8_MAX && false_offset <= UINT8_MAX);
      raw.jt = static_cast<uint8_t>(true_offset);
      raw.jf = static_cast<uint8_t>(false_offset);
    }
    bytes.append(reinterpret_cast<const char*>(&raw), sizeof raw);
  }
  return bytes;
}

// Returns the indexes that can be reached other than from the preceding instruction's "false" branch.
std::set<size_t> bpf_jump_targets(const BpfProgram& program) {
  std::set<size_t> targets;
  for (size_t i = 0; i < program.size(); ++i) {
    if (!program[i].is_jump()) continue;
    targets.insert(program[i].if_true);
    if (program[i].if_false != i + 1) targets.insert(program[i].if_false);
  }
  return targets;
}

// Returns the end of the run at `begin`: equality tests that share their target, fall through otherwise, and
// can be entered only at the first one. The order of such tests does not matter.
size_t end_of_equality_run(const BpfProgram& program, const std::set<size_t>& jump_targets, size_t begin) {
  const auto belongs = [&](size_t i) {
    return program[i].code == kJumpIfEqual && program[i].if_true == program[begin].if_true &&
           program[i].if_false == i + 1 && (i == begin || !jump_targets.contains(i));
  };
  size_t end = begin;
  while (end < program.size() && belongs(end)) ++end;
  return end;
}

// Overwrites the run [begin, end) with range tests, which are never more than its equality tests. Returns the
// end of the new tests.
size_t rewrite_as_ranges(BpfProgram& program, size_t begin, size_t end) {
  const size_t target = program[begin].if_true;
  std::set<uint32_t> values;
  for (size_t i = begin; i < end; ++i) values.insert(program[i].operand);

  size_t at = begin;
  for (auto it = values.begin(); it != values.end();) {
    const uint32_t first = *it;
    uint32_t last = first;
    for (++it; it != values.end() && *it == last + 1; ++it) ++last;
    // A range takes two tests: a value above `last` skips the second one, which checks the lower bound.
    if (first != last) {
      program[at] = {kJumpIfGreater, last, at + 2, at + 1};
      ++at;
    }
    program[at] = {first == last ? kJumpIfEqual : kJumpIfAtLeast, first, target, at + 1};
    ++at;
  }
  return at;
}

}  // namespace

std::string merge_seccomp_ranges(std::string_view program) {
  auto decoded = decode_bpf(program);
  if (!decoded) return std::string(program);
  const std::set<size_t> jump_targets = bpf_jump_targets(*decoded);
  std::vector<bool> removed(decoded->size());
  for (size_t begin = 0; begin < decoded->size();) {
    const size_t end = end_of_equality_run(*decoded, jump_targets, begin);
    if (end == begin) {
      ++begin;
      continue;
    }
    for (size_t i = rewrite_as_ranges(*decoded, begin, end); i < end; ++i) removed[i] = true;
    begin = end;
  }
  return encode_bpf(*decoded, removed);
}

}  // namespace panal
