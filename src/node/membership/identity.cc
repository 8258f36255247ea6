#include "node/membership/identity.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "ca/config.h"
#include "ca/join_messages.h"
#include "ca/sealed_key.h"

namespace panal {

static constexpr size_t kMaxIdentityFileBytes = 16 << 20;

// In the order of AddressSource::Kind.
static constexpr std::array<std::string_view, 6> kSourceKindNames = {"",         "detected", "interface",
                                                                     "hostname", "literal",  "external"};

// A kind from a newer release is read as kUnknown.
template <class A>
void fields(A& a, AddressSource& source) {
  std::string kind(kSourceKindNames[std::to_underlying(source.kind)]);
  a.opt("Kind", kind);
  a.opt("Name", source.name);
  if (!A::kReading) return;
  const auto found = std::ranges::find(kSourceKindNames, kind);
  source.kind = found == kSourceKindNames.end()
                    ? AddressSource::Kind::kUnknown
                    : static_cast<AddressSource::Kind>(found - kSourceKindNames.begin());
}

template <class A>
void fields(A& a, Membership& m) {
  a("NodeID", m.node_id);
  a("ClusterID", m.cluster_id);
  a("Address", m.address);
  a("Listen", m.listen);
  a("RaftID", m.raft_id);
  a("Role", m.role);
  manager_list(a, "Managers", m.managers);
  a.opt("Port", m.port);
  a.opt("DataAddress", m.data_address);
  a.opt("DataPort", m.data_port);
  a("AddressSource", m.sources.advertise);
  a("DataAddressSource", m.sources.data_path);
  a("ListenSource", m.sources.listen);
  a.opt("HasMoved", m.has_moved);
  a.opt("JoinHosts", m.join_hosts);
}

Result<> NodeIdentity::request(membership::Request request) {
  TRY(state_, next(state_, request));
  return {};
}

void NodeIdentity::describe_trust(NodeDescription& description) const {
  Crypto& crypto = deps_.crypto;
  std::vector<std::string> trusted;
  for (const auto& root : split_certificates(credentials_.ca_bundle))
    if (const auto fingerprint = crypto.fingerprint(root)) trusted.push_back(*fingerprint);
  description.trusted_fingerprints = join(trusted, " ");
  if (const auto issuer = crypto.find_issuer(credentials_.certificate, credentials_.ca_bundle))
    description.issuer_fingerprint = crypto.fingerprint(*issuer).value_or("");
}

Result<> NodeIdentity::load_membership() {
  // A crash may have left the creation or removal of the file unsynced. The directory may not exist.
  (void)deps_.files.sync_dir(deps_.dir);
  const auto text = deps_.files.read(deps_.dir + "/identity.json", kMaxIdentityFileBytes);
  // Only a missing file means that the node is in no swarm. Otherwise a later init or join would overwrite
  // the state of a member.
  if (!text) return text.error().code == Code::kNotFound ? Result<>{} : fail(text.error());
  TRY(saved_, decode_json<Membership>(*text));
  auto opened = deps_.vault.open();
  observe(membership::Loaded{saved_, deps_.vault.locked()});
  return opened;
}

Result<> NodeIdentity::load_credentials() {
  TRY(const std::string stored, deps_.files.read(deps_.dir + "/certificate.pem", kMaxIdentityFileBytes));
  TRY(const std::string roots, deps_.files.read(deps_.dir + "/ca.pem", kMaxIdentityFileBytes));
  TRY(const KeyPair pair, decode_certificate_file(deps_.vault, stored));
  TRYV(use_credentials({pair.certificate, pair.key, roots}));
  observe(membership::CertificateLoaded{is_certified_as(NodeRole::kManager)});

  // Saving encrypts a private key that is stored in plaintext or under an older key of the vault.
  if (is_sealed_with_current_key(deps_.vault, stored)) return {};
  if (const auto saved = save(); !saved)
    log::warn("failed to encrypt the node's private key", {{"error", saved.error().message}});
  return {};
}

Result<> NodeIdentity::use_credentials(NodeCredentials credentials) {
  TRY(const auto subject, deps_.crypto.subject(credentials.certificate));
  TRYV(deps_.transport.set_identity(credentials.certificate, credentials.key, credentials.ca_bundle));
  credentials_ = std::move(credentials);
  certificate_ = subject;
  certificate_changed.emit();
  return {};
}

Result<> NodeIdentity::replace_credentials(NodeCredentials credentials, WallTime now) {
  const NodeCredentials previous = credentials_;
  TRY(const auto previous_subject, deps_.crypto.subject(previous.certificate));
  TRYV(use_credentials(std::move(credentials)));
  auto saved = save();
  if (!saved && previous_subject.expires > now) (void)use_credentials(previous);  // They worked before.
  return saved;
}

// Writes identity.json last, because the node counts as a member as soon as that file exists.
Result<> NodeIdentity::save() {
  DurableFiles& files = deps_.files;
  TRYV(files.make_dirs(deps_.dir));
  // The certificate and its key share a file, so that they change atomically.
  TRY(const std::string pair,
      encode_certificate_file(deps_.vault, {credentials_.certificate, credentials_.key}));
  TRYV(replace_file(files, deps_.dir + "/certificate.pem", pair));
  TRYV(replace_file(files, deps_.dir + "/ca.pem", credentials_.ca_bundle));
  TRYV(replace_file(files, deps_.dir + "/identity.json", encode_json(membership())));
  membership_changed.emit();
  TRYV(files.sync_dir(deps_.dir));
  saved_ = membership();
  return {};
}

void NodeIdentity::clear() {
  deps_.transport.clear_identity();
  observe(membership::Erased{});
  saved_ = {};
  credentials_ = {};
  certificate_.reset();
  membership_changed.emit();
}

// Removes identity.json first, so that a crash cannot leave a membership with missing files.
Result<> NodeIdentity::remove_files() {
  deps_.vault.reset();  // Otherwise it could go on encrypting with keys that are no longer on disk.
  TRYV(deps_.files.remove(deps_.dir + "/identity.json"));
  (void)deps_.files.sync_dir(deps_.dir);  // The secrets must be removed even if the sync fails.
  return deps_.files.remove_tree(deps_.dir);
}

}  // namespace panal
