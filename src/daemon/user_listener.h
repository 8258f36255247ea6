// Serves the API to users over TLS. It listens only while a user has a certificate, which a worker never
// knows.
#pragma once
#include "api/api.h"
#include "daemon/config/options.h"
#include "model/doctor_report.h"
#include "sys/http/server.h"

namespace panal {

// Returns the addresses at which other machines may reach this one.
std::vector<std::string> own_addresses(const ApiDeps& deps);

class UserListener {
 public:
  UserListener(AsioLoop& loop, const DaemonOptions& options, Api& api);

  // Opens or closes the port, and renews the server's certificate if its names have changed.
  UserEndpoint reconcile();
  void stop();
  void add_problems(DoctorReport& report) const;

 private:
  std::set<std::string> server_names(const UserDocument& users) const;
  Result<> serve(const UserDocument& users);

  AsioLoop& loop_;
  ApiDeps& deps_;
  const HostPort address_;  // An empty host stands for all addresses.
  HttpServer server_;
  bool is_listening_ = false, is_stopped_ = false;
  std::string error_;
  // What the server's certificate was issued for.
  std::string ca_certificate_;
  std::set<std::string> names_;
  WallTime issued_;
};

}  // namespace panal
