#include "sys/disk/file_vault.h"

#include <algorithm>

#include "base/json.h"
#include "base/log.h"
#include "sys/disk/aes_seal.h"
#include "sys/disk/posix_files.h"
#include "sys/disk/raft_records.h"

namespace panal {
namespace {

constexpr size_t kMaxKeysFileBytes = 1 << 20;
// Most files name their key at the start, but a certificate file names it after the certificate.
constexpr size_t kKeySearchBytes = 64 << 10;

struct KeyRow {
  std::string id, secret;
};
template <class A>
void fields(A& a, KeyRow& r) {
  a("ID", r.id);
  a("Key", r.secret);
}

struct KeysFile {
  std::vector<KeyRow> keys;  // The newest is last.
  uint64_t version = 0;      // Of the swarm's last change of the unlock key.
  std::string seal, sealed;  // With autolock, these hold the other fields in encrypted form.
};
template <class A>
void fields(A& a, KeysFile& f) {
  a.opt("Keys", f.keys);
  a.opt("Version", f.version);
  a.opt("Seal", f.seal);
  a.opt("Sealed", f.sealed);
}

class FileVault final : public Vault {
 public:
  FileVault(std::shared_ptr<DurableFiles> files, std::string dir)
      : files_(std::move(files)), dir_(std::move(dir)) {}

  Result<> open() override {
    if (opened_) return {};
    TRYV(files_->make_dirs(dir_));
    TRYV(files_->remove(path() + ".new"));  // A crash may have left it behind.
    TRY(const auto names, files_->list(dir_));
    if (std::ranges::find(names, kName) == names.end()) {
      keys_ = {generate_vault_key()};
      TRYV(save());
      opened_ = true;
      return {};
    }
    TRY(const std::string text, files_->read(path(), kMaxKeysFileBytes));
    TRY(const auto file, decode_json<KeysFile>(text));
    // With autolock, the file is encrypted, and the vault stays locked until unlock() decrypts it.
    if (file.sealed.empty()) {
      TRYV(load_keys(file));
    } else {
      locked_file_ = file;
    }
    opened_ = true;
    return {};
  }

  bool locked() const override { return opened_ && keys_.empty(); }
  bool requires_unlock_key() const override { return locked() || !unlock_key_.empty(); }

  Result<> unlock(const std::string& unlock_key) override {
    if (!locked()) return {};
    const std::string name = base64_decode(locked_file_.seal).value_or("");
    const std::string sealed = base64_decode(locked_file_.sealed).value_or("");
    if (!key_id_of_seal(name)) return corrupt_error();
    const auto text = open_seal(derive_vault_key(unlock_key), name)->decrypt(0, sealed);
    if (!text) return fail(Code::kForbidden, "the unlock key is incorrect");
    TRY(const auto file, decode_json<KeysFile>(*text));
    TRYV(load_keys(file));
    unlock_key_ = unlock_key;
    return {};
  }

  bool is_newer_unlock_key(const std::string& unlock_key, uint64_t version) const override {
    return unlock_key != unlock_key_ && version > version_;
  }

  Result<> set_unlock_key(const std::string& unlock_key, uint64_t version) override {
    TRYV(open());
    if (locked()) return locked_error();
    const auto before = std::tuple(keys_, unlock_key_, version_);
    // The previous unlock key could read the existing keys, so the data moves to a new one. on_new_key()
    // starts that re-encryption.
    keys_.push_back(generate_vault_key());
    unlock_key_ = unlock_key;
    version_ = version;
    if (auto written = save(); !written) {
      std::tie(keys_, unlock_key_, version_) = before;
      return written;
    }
    on_new_key();
    return {};
  }

  Result<SealPtr> create_seal() override {
    TRYV(open());
    if (locked()) return locked_error();
    return panal::create_seal(keys_.back());
  }

  Result<SealPtr> find_seal(std::string_view name) override {
    TRYV(open());
    if (locked()) return locked_error();
    const auto id = key_id_of_seal(name);
    for (const auto& key : keys_)
      if (key.id == id) return open_seal(key, name);
    return fail(Code::kInternal,
                "the data is encrypted with key " + id.value_or("?") + ", which is missing from " + path());
  }

  bool is_newest(const Seal& seal) const override {
    return !keys_.empty() && key_id_of_seal(seal.name()) == keys_.back().id;
  }

  void remove_unused_keys() override {
    if (keys_.size() < 2) return;
    // A key is in use if its ID appears near the start of any file. The newest key is always kept.
    std::string prefixes;
    for (const std::string& directory : {dir_, dir_ + "/raft"})
      if (!read_file_prefixes(directory, prefixes)) return;  // The next call retries.
    const auto before = keys_;
    std::erase_if(keys_, [&](const VaultKey& key) {
      return key.id != before.back().id && prefixes.find(key.id) == std::string::npos;
    });
    if (keys_.size() == before.size()) return;
    if (auto written = save(); !written) {
      keys_ = before;
      log::warn("failed to delete an old encryption key", {{"error", written.error().message}});
    }
  }

  void reset() override {
    opened_ = false;
    keys_.clear();
    unlock_key_.clear();
    version_ = 0;
    locked_file_ = {};
  }

 private:
  static constexpr std::string_view kName = "keys.json";
  std::string path() const { return dir_ + "/" + std::string(kName); }
  std::unexpected<Error> corrupt_error() const { return fail(Code::kInternal, path() + " is damaged"); }
  static std::unexpected<Error> locked_error() {
    return fail(Code::kUnavailable, "this node's keys are locked");
  }

  // Replaces the keys in memory with those of a decrypted file. Each must have a 16-character ID and a
  // 256-bit secret.
  Result<> load_keys(const KeysFile& file) {
    std::vector<VaultKey> keys;
    keys.reserve(file.keys.size());
    for (const auto& row : file.keys) keys.push_back({row.id, base64_decode(row.secret).value_or("")});
    const auto is_valid = [](const VaultKey& k) { return k.id.size() == 16 && k.secret.size() == 32; };
    if (keys.empty() || !std::ranges::all_of(keys, is_valid)) return corrupt_error();
    keys_ = std::move(keys);
    version_ = file.version;
    return {};
  }

  // Replaces keys.json durably. If there is an unlock key, the content is encrypted with it.
  Result<> save() {
    KeysFile file;
    for (const auto& key : keys_) file.keys.push_back({key.id, base64_encode(key.secret)});
    file.version = version_;
    if (!unlock_key_.empty()) {
      const SealPtr seal = panal::create_seal(derive_vault_key(unlock_key_));
      const std::string text = encode_json(file);
      file = {};
      file.seal = base64_encode(seal->name());
      file.sealed = base64_encode(seal->encrypt(0, text));
    }
    return replace_durably(*files_, path(), encode_json(file));
  }

  // Appends the start of each file in `directory`, except keys.json, to `prefixes`. Returns false if a file
  // could not be read.
  bool read_file_prefixes(const std::string& directory, std::string& prefixes) const {
    const auto names = files_->list(directory);
    // A worker has no raft directory.
    if (!names) return directory != dir_ && names.error().code == Code::kNotFound;
    if (!files_->sync_dir(directory)) return false;  // Otherwise a crash could bring back a replaced file.
    for (const auto& name : *names) {
      if (name == "raft" || name == kName) continue;
      const auto file = files_->open_to_read(directory + "/" + name);
      const auto prefix = file ? (*file)->read(0, kKeySearchBytes) : std::unexpected(file.error());
      if (!prefix) return false;
      prefixes += *prefix;
    }
    return true;
  }

  const std::shared_ptr<DurableFiles> files_;
  const std::string dir_;
  bool opened_ = false;
  std::vector<VaultKey> keys_;  // Empty until opened and unlocked.
  KeysFile locked_file_;
  std::string unlock_key_;
  uint64_t version_ = 0;
};

}  // namespace

std::unique_ptr<Vault> open_vault(std::shared_ptr<DurableFiles> files, const std::string& dir) {
  return std::make_unique<FileVault>(std::move(files), dir);
}
std::unique_ptr<Vault> open_vault(const std::string& dir) { return open_vault(make_posix_files(), dir); }

}  // namespace panal
