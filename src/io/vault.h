// The seam to this node's keys, with which it seals what is secret on its disk. Each file has a seal of its
// own and begins with that seal's name, which says what key it needs. The keys lie beside the files, open or
// locked: then only the swarm's unlock key opens them, and with them everything else.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"

namespace panal {

/// Closes and opens the records of one file. May be used on the pool.
class Seal {
 public:
  virtual ~Seal() = default;
  virtual const std::string& name() const = 0;
  /// `at` is the record's place: none opens at another one's.
  virtual std::string encrypt(uint64_t position, std::string_view plaintext) const = 0;
  virtual Result<std::string> decrypt(uint64_t position, std::string_view ciphertext) const = 0;
};
using SealPtr = std::shared_ptr<const Seal>;

/// Lives on the loop's thread. What it changes is durable on return.
class Vault {
 public:
  virtual ~Vault() = default;
  /// Reads the keys; where there are none yet, it makes the first.
  virtual Result<> open() = 0;
  virtual bool locked() const = 0;
  /// Whether an unlock key will be needed the next time.
  virtual bool requires_unlock_key() const = 0;
  /// kForbidden: that is not the key.
  virtual Result<> unlock(const std::string& unlock_key) = 0;
  /// Another key for new files. All keys open with this unlock key only, or without one if it is empty.
  /// `version` counts the swarm's decisions: none that is older than the last one counts any more. 0: no
  /// swarm decides it.
  virtual Result<> set_unlock_key(const std::string& unlock_key, uint64_t version) = 0;
  /// Whether that decision is new.
  virtual bool is_newer_unlock_key(const std::string& unlock_key, uint64_t version) const = 0;
  /// For a new file, with the newest key.
  virtual Result<SealPtr> create_seal() = 0;
  virtual Result<SealPtr> find_seal(std::string_view name) = 0;
  virtual bool is_newest(const Seal& seal) const = 0;
  /// Keys that no file names any more go.
  virtual void remove_unused_keys() = 0;
  /// The folder with the files and their keys is about to go.
  virtual void reset() = 0;
  /// There is another newest key. Whoever keeps many files writes them anew with it, then calls retire().
  std::function<void()> on_new_key = [] {};
};

}  // namespace panal
