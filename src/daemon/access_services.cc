#include "daemon/access_services.h"

#include "base/log.h"
#include "daemon/project_services.h"
#include "monitor/problem_monitor.h"
#include "sys/tls/openssl_user_certificates.h"

namespace panal {

// Includes the sockets that systemd may have passed, whose paths are not among the options.
static std::vector<std::string> sockets_with_full_access(const DaemonOptions& options) {
  std::vector<std::string> paths = {home_socket_path(options), "/run/docker.sock", "/run/panal.sock"};
  for (const std::string& host : options.hosts)
    if (host.starts_with("unix://")) paths.push_back(host.substr(7));
  return paths;
}

AccessServices::AccessServices(AsioLoop& loop, const DaemonOptions& options, ObjectStore& objects, Api& api,
                               IngressCertificates& ingress, web::WebListener::OpenPort open_web_port)
    : deps_(api.deps()),
      users_(loop, objects),
      audit_(loop, options.data_root + "/audit"),
      certificates_(make_openssl_user_certificates()),
      listener_(loop, options, api),
      web_({loop, api, objects, ingress, std::move(open_web_port), [this] { return own_addresses(deps_); }}),
      read_socket_(loop, options.exec_root + "/read-api", api) {
  deps_.users = &users_;
  deps_.audit = &audit_;
  deps_.user_certificates = certificates_.get();
  deps_.open_user_endpoint = [this] { return listener_.reconcile(); };
  deps_.containers.read_api() = {[this] { return read_socket_.open(); }, sockets_with_full_access(options)};
}

void AccessServices::restore_read_socket() {
  const auto has_label = [](const auto& entry) {
    return entry.second->record.config.labels.contains(kApiLabel);
  };
  if (std::ranges::none_of(deps_.containers.all(), has_label)) return;
  if (const auto opened = read_socket_.open(); !opened)
    log::error("failed to serve the containers that read the API", {{"error", opened.error().message}});
}

void AccessServices::start() {
  deps_.problems->more_checks.emplace_back([this](DoctorReport& report) {
    listener_.add_problems(report);
    web_.add_problems(report);
  });
  scope_.spawn(users_.watch(stop_, [this] {
    listener_.reconcile();
    web_.reconcile();
  }));
}

void AccessServices::stop() {
  stop_.cancel();
  listener_.stop();
  web_.stop();
  read_socket_.stop();
}

}  // namespace panal
