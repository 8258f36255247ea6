"""Alerts, with a web server and a real SMTP server."""

import json
import os
import time

import cluster
import net
from mock_web import make_certificate
from recovery.base import RecoveryCase
from recovery.offsite import MailServer, Receiver


class AlertCase(RecoveryCase):
    def setUp(self):
        super().setUp()
        self.enterContext(net.name_server(self.cluster.switch, {"mail.test": cluster.CLIENT}, netns="host", address=cluster.CLIENT))
        self.receiver = self.enterContext(Receiver(self.cluster.switch, cluster.CLIENT))

    def add(self, *arguments):
        return self.panal("alerts", "add", *arguments).check().line

    def wait_alerts(self, status, count):
        self.wait(lambda: len(self.receiver.alerts(status)) >= count, f"{count} alerts are {status}")
        return self.receiver.alerts(status)[count - 1]

    def titles(self, status):
        return [alert["Title"] for alert in self.receiver.alerts(status)]


class ChannelTest(AlertCase):
    managers, workers = 1, 0

    def test_every_channel_gets_one_alert_and_one_resolution(self):
        mail = self.enterContext(MailServer(self.cluster.switch, cluster.CLIENT, 25))
        url = self.receiver.url
        self.form_swarm()
        self.add(url + "/hook")
        self.add("--type", "ntfy", url.replace("//", "//ana:p%40ss@") + "/topic")
        self.add(url + "/hooks/token")
        self.add("--type", "discord", url + "/api/webhooks/1/token")
        self.add("--type", "telegram", url + "/bot1:token/sendMessage?chat_id=5&text=Hello")
        self.add("smtp://mail.test", "--to", "ana@example.org,ben@example.org")
        self.panal("alerts", "heartbeat", url + "/ping").check()
        self.panal("alerts", "delay", "3s").check()
        self.assertNotRegex(self.panal("alerts", "ls").check().out, "token|topic|ana:|ping")
        self.assertFails(self.panal("alerts", "add", url[:-1] + "9/hook"), "nothing was added", "connection refused")
        mail.rejection = "554-5.7.1 This looks\r\n554 like spam"
        self.assertFails(self.panal("alerts", "add", "smtp://mail.test", "--to", "eva@example.org"), "554 5.7.1 This looks like spam")
        mail.rejection = ""

        command = "<!channel>`\nBcc:x@example.org\n.\nhunter2-hunter2 --password hunter2"
        self.panal("service", "create", "-d", "--name", "broken", "-e", "PASSWORD=hunter2-hunter2", "--restart-delay", "100ms", "alpine", command).check()
        alert = self.wait_alerts("firing", 1)
        [problem] = alert["Problems"]
        self.assertEqual((problem["Object"], problem["Commands"][0]), ("service/broken", "panal service ps --no-trunc broken"))
        self.assertIn("<!channel>", problem["Message"])
        self.panal("service", "rm", "broken").check()
        self.assertEqual(self.wait_alerts("resolved", 1)["ID"], alert["ID"])
        discord, telegram = "/api/webhooks/1/token?wait=true", "/bot1:token/sendMessage?chat_id=5"
        paths = ("/topic", "/hooks/token", discord, telegram)
        self.wait(lambda: {len(mail.mails), *(len(self.receiver.at(path)) for path in paths)} == {3}, "the other channels have three messages")

        self.assertEqual([len(self.receiver.alerts(status)) for status in ("test", "firing", "resolved")], [1, 1, 1])
        self.assertNotIn("hunter2", str(self.receiver.deliveries) + "".join(map(str, mail.mails)))
        ntfy, chat = self.receiver.at("/topic")[1], json.loads(self.receiver.at("/hooks/token")[1].body)["text"]
        self.assertEqual((ntfy.headers["Priority"], ntfy.headers["Authorization"]), ("high", "Basic YW5hOnBAc3M="))
        self.assertIn("Fix: ", ntfy.body)
        self.assertEqual((chat.count("`"), "&lt;!channel&gt;" in chat), (6, True))
        self.assertEqual(json.loads(self.receiver.at(discord)[1].body)["content"].count("`"), 6)
        self.assertIn("&lt;!channel&gt;", json.loads(self.receiver.at(telegram)[1].body)["text"])
        self.assertEqual((mail.recipients[1], mail.mails[1]["Bcc"]), (["ana@example.org", "ben@example.org"], None))
        self.assertIn("Sent by node1", mail.mails[1].get_content())
        self.assertIn("Resolved: The service broken", mail.mails[2]["Subject"])
        self.assertGreater(len(self.receiver.at("/ping")), 1)


class DeliveryTest(AlertCase):
    long = True
    managers, workers = 1, 0

    def test_a_password_for_mail_needs_trusted_tls(self):
        host = self.cluster.host(1)
        ca, context = make_certificate(host.scratch, "mail", ["mail.test"])
        plain = self.enterContext(MailServer(self.cluster.switch, cluster.CLIENT, 25))
        secure = self.enterContext(MailServer(self.cluster.switch, cluster.CLIENT, 587, context))

        def add(address):
            return self.panal("alerts", "add", "--to", "ana@example.org", "-", stdin=f"smtp://{address}\r\n")
        self.assertFails(add("ana:p%40ss@mail.test:25"), "STARTTLS")
        self.assertFails(add("ana:p%40ss@mail.test"), "certificate")
        host.engine_environment["SSL_CERT_FILE"] = ca
        host.restart()
        self.assertFails(add("ana:wrong@mail.test"), "denied", "535 5.7.8 Authentication credentials invalid")
        add("ana:p%40ss@mail.test").check()
        self.assertEqual((len(plain.mails), len(secure.mails)), (0, 1))
        add("me@example.org:p@ss@mail.test").check()
        self.assertEqual([mail["From"] for mail in secure.mails], ["Panal <ana@example.org>", "Panal <me@example.org>"])

    def test_a_failed_delivery_is_a_problem_and_survives_a_restart(self):
        self.add(self.receiver.url + "/hook")
        self.panal("alerts", "delay", "1s").check()
        target = self.storage.directory()
        self.set_target(target)
        self.receiver.status = 503
        self.assertFails(self.panal("alerts", "add", self.receiver.url + "/secret"), r"status 503: Cannot accept ***\x1b[2J")
        os.rename(target.url, target.url + ".away")
        self.panal("backup", "now").check(1)
        self.assertIn("503", self.wait(lambda: self.problems().get("alert-delivery"), "the delivery fails")["Message"])
        self.cluster.host(1).restart()
        self.receiver.status = 200
        self.panal("alerts", "test").check()
        self.assertIn("The last backup has failed", self.wait_alerts("firing", 1)["Title"])
        os.rename(target.url + ".away", target.url)
        self.back_up()
        self.wait_alerts("resolved", 1)
        self.assertEqual((self.titles("firing"), self.problems()), (self.titles("resolved"), {}))

    def test_a_refused_message_does_not_block_its_channel(self):
        self.add(self.receiver.url + "/hook")
        self.panal("alerts", "delay", "1s").check()
        target = self.storage.directory()
        self.set_target(target)
        self.receiver.refuses = lambda body: json.loads(body)["Status"] == "firing"
        os.rename(target.url, target.url + ".away")
        self.panal("backup", "now").check(1)
        self.assertIn("400: Cannot accept", self.wait(lambda: self.problems().get("alert-delivery"), "the delivery fails")["Message"])
        self.assertRegex(self.panal("alerts", "test").check(1).out, "still queued: .* 400")
        os.rename(target.url + ".away", target.url)
        self.back_up()
        self.assertIn("The last backup has failed", self.wait_alerts("resolved", 1)["Title"])
        self.wait(lambda: not self.problems(), "the channel works again")


class IncidentTest(AlertCase):
    long = True
    managers, workers = 3, 2
    DELAY_SECONDS = 15

    def test_a_dead_node_is_one_alert_whoever_leads(self):
        nodes = self.cluster
        self.form_swarm(4, 5, managers=(2, 3))
        self.panal("node", "update", "--label-add", "panal.roaming=yes", "node5").check()
        self.panal("service", "create", "-d", "--name", "pinned", "--constraint", "node.hostname==node4", "--mount", "src=data,dst=/v,volume-driver=panal,volume-opt=replicas=0",
                   "alpine", "sleep", "1000").check()
        nodes.wait_tasks("pinned", 1)
        self.wait(lambda: not self.problems(), "the swarm has no problems")
        self.add(self.receiver.url + "/hook")
        self.panal("alerts", "delay", f"{self.DELAY_SECONDS}s").check()
        nodes.power_off(5)
        nodes.power_off(4)
        alert = self.wait_alerts("firing", 1)
        self.assertEqual(alert["Problems"][0]["Kind"], "node-down")
        self.assertLessEqual({"service/pinned", "volume/data"}, {problem["Object"] for problem in alert["Problems"]})

        self.wait(lambda: not nodes.host(1).api("GET", "/panal/alerts").json["Channels"][0]["Queued"], "the delivery is recorded")
        self.panal("node", "demote", "node1", node=2).check()
        self.wait(lambda: nodes.leader(asked=[2, 3]) != 1, "another manager leads")
        self.panal("node", "promote", "node1", node=2).check()
        time.sleep(self.DELAY_SECONDS + 5)  # A repeated alert would come within this time.
        nodes.power_on(4)
        self.assertEqual(self.wait_alerts("resolved", 1)["ID"], alert["ID"])
        self.assertEqual(self.titles("firing"), [alert["Title"]])


class ReturningLeaderTest(AlertCase):
    managers, workers = 2, 0

    def hand_over(self, old, new):
        """Neither daemon restarts."""
        self.wait(lambda: not self.cluster.host(old).api("GET", "/panal/alerts").json["Channels"][0]["Queued"], "the delivery is recorded")
        self.panal("node", "promote", f"node{new}", node=old).check()
        self.cluster.wait_manager(new)
        self.wait(lambda: self.panal("node", "demote", f"node{old}", node=new).code == 0, f"node{old} is demoted")
        self.wait(lambda: self.cluster.leader(asked=[new]) == new, f"node{new} leads")

    def about(self, status, service):
        return [alert for alert in self.receiver.alerts(status) if f"service {service} " in alert["Title"]]

    def break_service(self, name, leader):
        self.panal("service", "create", "-d", "--name", name, "--restart-delay", "100ms", "alpine", "false", node=leader).check()
        self.wait(lambda: self.about("firing", name), f"{name} has an alert")

    def remove_service(self, name, leader):
        self.panal("service", "rm", name, node=leader).check()
        self.wait(lambda: self.about("resolved", name), f"the alert of {name} is resolved")

    def test_it_forgets_what_another_leader_has_resolved(self):
        self.form_swarm(2)
        self.add(self.receiver.url + "/hook")
        self.panal("alerts", "delay", "3s").check()
        self.break_service("first", leader=1)
        self.remove_service("first", leader=1)
        self.hand_over(1, 2)
        self.break_service("second", leader=2)
        self.hand_over(2, 1)
        self.remove_service("second", leader=1)  # The stored state is now the same as before the first change of the leader.
        self.hand_over(1, 2)
        self.break_service("third", leader=2)
        self.remove_service("third", leader=2)
        self.assertEqual([len(self.about(status, "second")) for status in ("firing", "resolved")], [1, 1])
