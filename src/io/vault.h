// This node's keys for encrypting secrets at rest. Each encrypted file has its own Seal and begins with the
// seal's name, which identifies the key. The keys are stored next to the files. With autolock, they are
// themselves encrypted with the swarm's unlock key.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"

namespace panal {

// Encrypts and decrypts the records of one file. It may be used on the thread pool.
class Seal {
 public:
  virtual ~Seal() = default;
  virtual const std::string& name() const = 0;
  // `position` is authenticated, so a record cannot be decrypted at any other position.
  virtual std::string encrypt(uint64_t position, std::string_view plaintext) const = 0;
  virtual Result<std::string> decrypt(uint64_t position, std::string_view ciphertext) const = 0;
};
using SealPtr = std::shared_ptr<const Seal>;

// Used only on the loop's thread. Each change is durable when its method returns.
class Vault {
 public:
  virtual ~Vault() = default;
  // Loads the keys, or generates the first one.
  virtual Result<> open() = 0;
  virtual bool locked() const = 0;
  // Returns whether the next start will need an unlock key.
  virtual bool requires_unlock_key() const = 0;
  // Fails with kForbidden if the key is wrong.
  virtual Result<> unlock(const std::string& unlock_key) = 0;
  // Generates a new key for new files, and protects all keys with `unlock_key`. An empty key disables
  // autolock. `version` orders the swarm's changes of the unlock key, and is 0 outside a swarm.
  virtual Result<> set_unlock_key(const std::string& unlock_key, uint64_t version) = 0;
  // Returns whether the key differs from the current one and has a later version.
  virtual bool is_newer_unlock_key(const std::string& unlock_key, uint64_t version) const = 0;
  // Creates the seal for a new file, with the newest key.
  virtual Result<SealPtr> create_seal() = 0;
  virtual Result<SealPtr> find_seal(std::string_view name) = 0;
  virtual bool is_newest(const Seal& seal) const = 0;
  // Deletes the keys that no file refers to.
  virtual void remove_unused_keys() = 0;
  // Discards the keys in memory, before their directory is removed.
  virtual void reset() = 0;
  // Called when there is a new key. The owner of long-lived files re-encrypts them and then calls
  // remove_unused_keys().
  std::function<void()> on_new_key = [] {};
};

}  // namespace panal
