// Sealed files, the certificate with its key, and unlock keys as users paste them: read as they were written,
// or refused.
#include <unistd.h>

#include "ca/sealed_key.h"
#include "fuzz.h"
#include "node/unlock_key.h"
#include "sys/disk/file_vault.h"
#include "sys/disk/raft_records.h"

using namespace panal;

static Vault& vault() {
  static const std::unique_ptr<Vault> kVault = [] {
    char folder[] = "/tmp/panal-fuzz-XXXXXX";
    MUST(::mkdtemp(folder));
    auto made = open_vault(folder);
    MUST(made->open().has_value());
    return made;
  }();
  return *kVault;
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(as_text(data, size));
  size_t at = 0;
  if (const auto seal = find_seal(&vault(), text, at); seal && *seal) (void)(*seal)->open(0, text.substr(at));

  const SealPtr fresh = vault().make_seal().value();
  MUST(!fresh->open(0, text).has_value());
  const std::string file = seal_record(fresh.get(), 0, text);
  at = 0;
  const SealPtr found = find_seal(&vault(), file, at).value();
  MUST(found->open(0, unframe(file, at).value()).value() == text);

  if (const auto pair = read_certificate(vault(), text)) {
    const auto again = read_certificate(vault(), write_certificate(vault(), *pair).value());
    MUST(again.has_value());
    MUST(again->key == pair->key);
  }
  if (const auto key = read_unlock_key(text)) MUST(read_unlock_key(*key).value() == *key);
  return 0;
}
