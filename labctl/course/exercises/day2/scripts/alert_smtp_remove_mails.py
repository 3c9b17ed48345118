import mailbox

box = mailbox.mbox("/var/mail/root")
for key, mail in box.items():
    if "labctl-event-" in str(mail["subject"]):
        box.remove(key)
box.close()
