// Keeps one stored object for each host that a route serves over HTTPS. It reads certificates from secrets
// and imports, and issues and renews those of the internal CA, so that every host has a certificate at once.
// It never waits for an ACME server: acme::Issuer works on the same objects.
#pragma once
#include "ca/hosts/imports.h"
#include "ca/http_ingress/certificate_store.h"
#include "io/timer.h"
#include "io/web_crypto.h"

namespace panal {

// Returns the store's issuer, or a new one with a CA and an ACME account key that has yet to be committed.
Result<CertificateIssuer> find_or_create_issuer(const CertificateStore& store, WebCrypto& crypto,
                                                WallTime now);
Result<IssuedCertificate> issue_internal_certificate(const CertificateIssuer& issuer, WebCrypto& crypto,
                                                     const std::string& host, WallTime now);

class HostReconciler {
 public:
  HostReconciler(Loop& loop, CertificateStore& store, WebCrypto& crypto)
      : loop_(loop), store_(store), crypto_(crypto) {}

  // Call this after the store has changed or has become active.
  void wake();
  // The store must be inactive from now on.
  void stop() { stop_.cancel(); }

 private:
  struct Plan {
    CertificateChanges changes;
    std::optional<WallTime> deadline;  // when the passing of time will require the next change
    size_t parsed_secrets = 0;

    // Returns true if the pass must end here to let the event loop run. Another pass then follows.
    bool is_full() const;
    // Returns true if `time` has come, and otherwise makes it the deadline if it is the earliest.
    bool is_due(WallTime time, WallTime now);
  };
  Task<void> run();
  Result<Plan> reconcile(WallTime now);
  Result<> reconcile_routed(const CertificateRequest& request, const CertificateIssuer& issuer,
                            const ImportIndex& imports, WallTime now, Plan& plan);
  static void apply_import(const IssuedCertificate* certificate, HostCertificate& host, WallTime now,
                           Plan& plan);
  void read_secret(const CertificateRequest& request, HostCertificate& host, WallTime now, Plan& plan);
  void reconcile_unrouted(const HostCertificate& stored, WallTime now, Plan& plan) const;
  // Ends the host's backoff if the ACME settings have changed, and its order if the CA has.
  void forget_old_settings(HostCertificate& host) const;

  // Parsing a secret takes milliseconds, and every pass looks at every host.
  struct ParsedSecret {
    std::string data;
    Result<IssuedCertificate> certificate;
  };

  Loop& loop_;
  CertificateStore& store_;
  WebCrypto& crypto_;
  std::map<std::string, ParsedSecret> secrets_;  // by host
  CancelToken stop_;
  Timer timer_{loop_, stop_};
  Scope scope_;
};

}  // namespace panal
