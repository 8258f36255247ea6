// The certificates with which users and managers recognize each other on the users' port. They are PEM text.
#pragma once
#include <set>

#include "io/crypto.h"

namespace panal {

class UserCertificates {
 public:
  virtual ~UserCertificates() = default;
  virtual Result<KeyPair> create_ca(WallTime now) = 0;
  // The result cannot serve as a server's certificate, so that one user cannot pose as a manager to another.
  virtual Result<KeyPair> issue_client(const KeyPair& ca, const std::string& user, const std::string& id,
                                       WallTime now, WallTime expires) = 0;
  // `names` are host names and IP addresses.
  virtual Result<KeyPair> issue_server(const KeyPair& ca, const std::set<std::string>& names,
                                       WallTime now) = 0;
};

}  // namespace panal
