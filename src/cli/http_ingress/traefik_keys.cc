#include "cli/http_ingress/traefik_keys.h"

#include <algorithm>

#include "base/suggest.h"
#include "base/terminal_text.h"
#include "base/text.h"

namespace panal::cli {

namespace {

struct TraefikSection {
  std::string_view path, keys;
};

// "*" stands for a name, and "+" for one that may have dots. Nothing below "KEY.*" is checked, because it
// does not concern the ingress, or because an unknown option there closes its routers.
constexpr TraefikSection kTraefikSections[] = {
    {"",
     "accesslog api certificatesresolvers configfile core entrypoints experimental global hostresolver http "
     "log metrics ping providers serverstransport tcp tls tracing udp hub.* ocsp.* pilot.* spiffe.* "
     "tcpserverstransport.*"},
    {"accesslog", "addinternals bufferingsize dualoutput fields.* filepath filters.* format otlp.*"},
    {"api", "basepath dashboard dashboardname debug disabledashboardad insecure"},
    {"certificatesresolvers", "+"},
    {"certificatesresolvers.+", "acme tailscale"},
    {"certificatesresolvers.+.acme",
     "cacertificates caserver caservername casystemcertpool certificatesduration certificatetimeout "
     "clientresponseheadertimeout clienttimeout disablecommonname dnschallenge.* eab.* email emailaddresses "
     "httpchallenge.* keytype preferredchain profile storage tlschallenge.*"},
    {"core", "defaultrulesyntax"},
    {"entrypoints", "*"},
    {"entrypoints.*",
     "address allowacmebypass asdefault enablehttp3 forwardedheaders http http2 http3 observability "
     "proxyprotocol reuseport transport udp"},
    {"entrypoints.*.forwardedheaders",
     "addxforwardedschemeheaders connection insecure notappendxforwardedfor trustedips"},
    {"entrypoints.*.http",
     "encodedcharacters encodequerysemicolons maxheaderbytes middlewares redirections sanitizepath tls "
     "underscoreheadersstrategy"},
    {"entrypoints.*.http.encodedcharacters",
     "allowencodedbackslash allowencodedhash allowencodednullcharacter allowencodedpercent "
     "allowencodedquestionmark allowencodedsemicolon allowencodedslash"},
    {"entrypoints.*.http.redirections", "entrypoint"},
    {"entrypoints.*.http.redirections.entrypoint", "permanent priority scheme to"},
    {"entrypoints.*.http.tls", "certresolver domains options"},
    {"entrypoints.*.http.tls.domains", "main sans"},
    {"entrypoints.*.http2", "maxconcurrentstreams maxdecoderheadertablesize maxencoderheadertablesize"},
    {"entrypoints.*.http3", "advertisedport"},
    {"entrypoints.*.observability", "accesslogs metrics traceverbosity tracing"},
    {"entrypoints.*.proxyprotocol", "insecure trustedips"},
    {"entrypoints.*.transport", "keepalivemaxrequests keepalivemaxtime lifecycle respondingtimeouts"},
    {"entrypoints.*.transport.lifecycle", "gracetimeout requestacceptgracetimeout"},
    {"entrypoints.*.transport.respondingtimeouts", "idletimeout readtimeout writetimeout"},
    {"entrypoints.*.udp", "timeout"},
    {"experimental",
     "abortonpluginfailure fastproxy.* http3 hub knative kubernetesgateway kubernetesingressnginx "
     "localplugins.* otlplogs plugins.*"},
    {"global", "checknewversion notappendxforwardedfor sendanonymoususage"},
    {"hostresolver", "cnameflattening resolvconfig resolvdepth"},
    {"http", "middlewares routers serverstransports services"},
    {"http.middlewares", "+"},
    {"http.middlewares.+",
     "buffering circuitbreaker compress contenttype errors grpcweb inflightreq passtlsclientcert ratelimit "
     "retry addprefix.* basicauth.* chain.* digestauth.* encodedcharacters.* forwardauth.* headers.* "
     "ipallowlist.* ipwhitelist.* plugin.* redirectregex.* redirectscheme.* replacepath.* replacepathregex.* "
     "stripprefix.* stripprefixregex.*"},
    {"http.middlewares.+.buffering",
     "maxrequestbodybytes maxresponsebodybytes memrequestbodybytes memresponsebodybytes retryexpression"},
    {"http.middlewares.+.circuitbreaker",
     "checkperiod expression fallbackduration recoveryduration responsecode"},
    {"http.middlewares.+.compress",
     "defaultencoding encodings excludedcontenttypes includedcontenttypes minresponsebodybytes"},
    {"http.middlewares.+.contenttype", "autodetect"},
    {"http.middlewares.+.errors", "errorrequestheaders query service status statusrewrites.*"},
    {"http.middlewares.+.grpcweb", "alloworigins"},
    {"http.middlewares.+.inflightreq", "amount sourcecriterion.*"},
    {"http.middlewares.+.passtlsclientcert", "info.* pem"},
    {"http.middlewares.+.ratelimit", "average burst period redis.* sourcecriterion.*"},
    {"http.middlewares.+.retry",
     "attempts disableretryonnetworkerror initialinterval maxrequestbodybytes retrynonidempotentmethod "
     "status timeout"},
    {"http.routers", "+"},
    {"http.routers.+",
     "entrypoints middlewares observability parentrefs priority rule rulesyntax service tls.*"},
    {"http.routers.+.observability", "accesslogs metrics traceverbosity tracing"},
    {"http.serverstransports", "+"},
    {"http.serverstransports.+",
     "certificates.* ciphersuites disablehttp2 forwardingtimeouts.* insecureskipverify maxidleconnsperhost "
     "maxversion minversion peercertsans.* peercerturi rootcas servername spiffe.*"},
    {"http.services", "+"},
    {"http.services.+", "failover.* highestrandomweight.* loadbalancer.* mirroring.* weighted.* middlewares"},
    {"log", "compress filepath format level maxage maxbackups maxsize nocolor otlp.*"},
    {"metrics", "addinternals datadog.* influxdb.* influxdb2.* otlp.* prometheus.* statsd.*"},
    {"ping", "entrypoint manualrouting terminatingstatuscode"},
    {"providers",
     "docker file precedence providersthrottleduration swarm consul.* consulcatalog.* ecs.* etcd.* http.* "
     "knative.* kubernetescrd.* kubernetesgateway.* kubernetesingress.* kubernetesingressnginx.* marathon.* "
     "nomad.* plugin.* rancher.* redis.* rest.* zookeeper.*"},
    {"providers.docker",
     "allowemptyservices constraints defaultrule endpoint exposedbydefault httpclienttimeout network "
     "password tls.* usebindportip username watch swarmmode swarmmoderefreshseconds"},
    {"providers.file", "debugloggeneratedtemplate directory filename watch"},
    {"providers.swarm",
     "allowemptyservices constraints defaultrule endpoint exposedbydefault httpclienttimeout network "
     "password tls.* usebindportip username watch refreshseconds"},
    {"serverstransport", "forwardingtimeouts.* insecureskipverify maxidleconnsperhost rootcas spiffe.*"},
    {"tcp", "middlewares.* routers.* serverstransports.* services.*"},
    {"tls", "certificates options stores"},
    {"tls.certificates", "certfile keyfile stores"},
    {"tls.options", "+"},
    {"tls.options.+",
     "alpnprotocols ciphersuites clientauth curvepreferences disablesessiontickets maxversion minversion "
     "preferserverciphersuites snistrict"},
    {"tls.options.+.clientauth", "cafiles clientauthtype"},
    {"tls.stores", "*"},
    {"tls.stores.*", "defaultcertificate.* defaultgeneratedcert.*"},
    {"tracing",
     "addinternals capturedrequestheaders capturedresponseheaders safequeryparams samplerate servicename "
     "spannamelimit datadog.* elastic.* globalattributes.* haystack.* instana.* jaeger.* otlp.* "
     "resourceattributes.* zipkin.*"},
    {"udp", "routers.* services.*"},
};

// Returns nothing if the path is that of a value.
std::vector<std::string> keys_of_section(std::string_view path) {
  const auto* section = std::ranges::find(kTraefikSections, path, &TraefikSection::path);
  return section == std::end(kTraefikSections) ? std::vector<std::string>{} : split(section->keys, ' ');
}

Result<> check_traefik_key(const std::string& key, const std::string& value) {
  const std::vector<std::string> parts = split(key, '.');
  std::string path;
  for (const std::string& part : parts) {
    const std::vector<std::string> known = keys_of_section(path);
    const bool is_list_item = glob_match("domains[*]", part) || glob_match("certificates[*]", part);
    std::string name = is_list_item ? part.substr(0, part.find('[')) : part;
    if (std::ranges::count(known, part.substr(0, part.find('[')) + ".*") > 0) return {};
    if (!known.empty() && (known.front() == "*" || known.front() == "+")) name = known.front();
    if (std::ranges::count(known, name) > 0)
      path += (path.empty() ? "" : ".") + name;
    else if (!path.ends_with('+') || &part == &parts.back())
      return fail(Code::kInvalid, "the option \"" + escape_control_characters(key) + "\" is unknown" +
                                      did_you_mean(name, known));
  }
  // A section may be empty, or be turned on or off.
  if (value.empty() || parse_bool(value)) return {};
  if (path.ends_with(".asdefault"))
    return fail(Code::kInvalid, escape_control_characters(key) + " must be true or false");
  if (!keys_of_section(path).empty())
    return fail(Code::kInvalid, escape_control_characters(key) + " must be a section, not a value");
  return {};
}

}  // namespace

Result<> check_traefik_keys(const TraefikOptions& options, std::string_view prefix) {
  for (const auto& [key, value] : options) {
    const bool holds_yaml_anchors = key.starts_with("x-") || key.starts_with('.');
    if (key.starts_with(prefix) && !holds_yaml_anchors) TRYV(check_traefik_key(key, value));
  }
  return {};
}

}  // namespace panal::cli
