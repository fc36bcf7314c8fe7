#include "client/options.h"
#include "common/settings/program_keys.h"

namespace jettyfleet {
namespace {

void AddAuthority(CLI::App* command, Arguments* arguments) {
  command->add_option("--dir", arguments->pki.directory, "The CA's directory")->capture_default_str();
}

void AddIssueOptions(CLI::App* issue, Arguments* arguments) {
  AddAuthority(issue, arguments);
  issue->add_option("--role", arguments->pki.role, "coordinator, agent, lb, operator or viewer")->required();
  issue->add_option("--name", arguments->name, "The node's, host's or person's name; omit it for a coordinator");
  issue->add_option("--cluster", arguments->cluster, "The agent's cluster");
  CLI::Option_group* const where = issue->add_option_group("output");
  where->add_option("--out", arguments->out, "Where to write ca.pem, cert.pem and key.pem");
  where->add_option("--bundle", arguments->pki.bundle,
                    "Write them and the coordinator's address into this one file, for JETTYFLEET_CREDENTIALS "
                    "(operators and viewers only)");
  where->require_option(1);
  issue->add_option("--days", arguments->pki.days, "Validity period in days")
      ->transform(DurationAsDays)
      ->capture_default_str();
  issue->add_option("--dns", arguments->pki.dns_names, "DNS name used by browsers and Prometheus; may be repeated")
      ->allow_extra_args(false);
}

void AddHostsOptions(CLI::App* hosts, Arguments* arguments) {
  AddAuthority(hosts, arguments);
  hosts->add_option("--cluster", arguments->cluster, "The nodes' cluster");
  hosts->add_option("--nodes", arguments->nodes, "The nodes, such as a,b,c; - reads crm_node -l output from stdin")
      ->delimiter(',');
  hosts
      ->add_option("--lb", arguments->pki.load_balancers,
                   "The load balancer hosts, including any cluster nodes that run a load balancer")
      ->delimiter(',');
  hosts
      ->add_option("--haproxy-socket", arguments->pki.haproxy_socket,
                   "Path of HAProxy's admin socket on the load balancer hosts")
      ->capture_default_str();
  hosts->add_option("--out", arguments->out, "Output directory; - prints the file of a single host")->required();
  hosts->add_option("--days", arguments->pki.days, "Validity period in days")
      ->transform(DurationAsDays)
      ->capture_default_str();
}

void AddRenewOptions(CLI::App* renew, Arguments* arguments) {
  AddAuthority(renew, arguments);
  renew->add_option("--out", arguments->out, "Output directory")->required();
  CLI::Option* const within =
      renew->add_option("--within", arguments->pki.within_days, "Renew certificates that expire within this many days")
          ->capture_default_str()
          ->transform(DurationAsDays)
          ->check(CLI::Range(1, kAuthorityDays));
  renew
      ->add_option("--from", arguments->pki.replaced_directory,
                   "Directory of the old CA; reissue its current certificates. Only the coordinator's is "
                   "extended by more than a day")
      ->excludes(within);
  renew->add_option("--days", arguments->pki.days, "Validity period in days")
      ->transform(DurationAsDays)
      ->capture_default_str();
  renew
      ->add_option("--dns", arguments->pki.dns_names,
                   "The coordinator's DNS name for browsers and Prometheus; may be repeated. Replaces the old "
                   "certificate's names")
      ->allow_extra_args(false);
}

// `least`: how many of --serial and --name have to be given.
void AddAccessOptions(CLI::App* command, int least, Arguments* arguments) {
  AddAuthority(command, arguments);
  CLI::Option_group* const whose = command->add_option_group("certificates");
  whose->add_option("--serial", arguments->pki.serial, "Serial number, as shown by `pki list` and `pki show`");
  whose->add_option("--name", arguments->name,
                    "This node's, host's or person's certificates (deny skips expired ones)");
  whose->require_option(least, 1);
}

}  // namespace

void AddPkiCommands(const std::function<CLI::App*(const char* name, const char* what, CommandFunction run)>& add,
                    Arguments* arguments) {
  PkiArguments& pki = arguments->pki;
  CLI::App* const init = add("init", "Create a fleet's certificate authority (CA)", RunPkiInit);
  init->add_option("--dir", pki.directory, "Directory in which to create the CA")->capture_default_str();
  init->add_option("--fleet", pki.fleet, "The fleet's name")->required();
  init->add_option("--days", pki.authority_days, "Validity period of the CA in days")
      ->transform(DurationAsDays)
      ->capture_default_str();
  AddIssueOptions(add("issue", "Issue a certificate for a coordinator, agent, load balancer or user", RunPkiIssue),
                  arguments);
  CLI::App* const show = add("show", "Show a certificate's identity and validity", RunPkiShow);
  show->add_option("file", arguments->file, "A certificate in PEM format")->required();
  CLI::App* const deny = add(
      "deny", "Revoke certificates, except the coordinator's; without --name or --serial, resend the deny list to it",
      RunDeny);
  AddAccessOptions(deny, /*least=*/0, arguments);
  AddAccessOptions(add("allow", "Undo `pki deny`", RunAllow), /*least=*/1, arguments);
  AddHostsOptions(add("hosts", "Create each host's file for `jettyfleet-agent join`", RunPkiHosts), arguments);
  AddAuthority(add("list", "List all certificates issued by the CA", RunPkiList), arguments);
  AddRenewOptions(add("renew", "Renew certificates that expire soon or have expired, unless revoked", RunRenew),
                  arguments);
}

}  // namespace jettyfleet
