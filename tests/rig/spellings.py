"""Generated configurations, and equivalent ways to write them down."""

import random
from dataclasses import dataclass

PROMPTS = ("", "# ", "$ sudo ", "[root@oak1 ~]# ", "oak1:~ # ")
FAILURE = "Assumed agent name 'ocf:heartbeat:Dummy' (deduced from 'Dummy')\nError: invalid option 'colour'"


@dataclass(frozen=True)
class SmallDesign:
    """Two resources on the nodes oak1 to oakN. `web` avoids the last `banned` nodes."""

    nodes: int
    banned: int
    score: str  # of the colocation of db with web

    @classmethod
    def generated(cls, seed):
        dice = random.Random(seed)  # noqa: S311
        nodes = dice.choice((3, 4))
        return cls(nodes, nodes - 1 - seed % 2, dice.choice(("INFINITY", "-INFINITY", "500")))

    def names(self, first=1):
        return [f"oak{number}" for number in range(first, self.nodes + 1)]

    @property
    def first_banned(self):
        return self.nodes - self.banned + 1

    def calls(self):
        """The arguments of pcs. A list stands for several nodes."""
        return [
            ["cluster", "setup", "forest", self.names()],
            ["stonith", "create", "pdu", "fence_apc", f"pcmk_host_list={' '.join(self.names())}"],
            ["resource", "create", "web", "ocf:heartbeat:Dummy", "op", "monitor", "interval=10s"],
            ["resource", "create", "db", "ocf:heartbeat:Dummy", "op", "monitor", "interval=10s"],
            ["constraint", "location", "web", "avoids", self.names(self.first_banned)],
            ["constraint", "colocation", "add", "db", "with", "web", self.score],
        ]

    def script(self):
        """The plainest spelling."""
        return "".join(f"pcs {' '.join(map(_plain, call))}\n" for call in self.calls())

    def session(self, seed):
        """With a prompt, variables, braces, quotes, continued lines, queries and failed commands."""
        dice = random.Random(seed)  # noqa: S311
        prompt, rows = dice.choice(PROMPTS), []
        for call in self.calls():
            assignments = []
            words = [_respelled(word, dice, assignments) for word in call[2:]]
            rows += [f"{prompt.removesuffix('sudo ')}{assignment}" for assignment in assignments]
            separator = dice.choice((" ", "   ", " \\\n> " if prompt else " \\\n  "))
            rows.append(f"{prompt}pcs {call[0]} {call[1]} {separator.join(words)}")
            rows += dice.choice(
                (
                    [],
                    ["Warning: Validation for node existence in the cluster will be skipped"],
                    [f"{prompt}pcs resource create lost Dummy colour=red", FAILURE],
                    [f"{prompt}pcs status", "Error: error running crm_mon, is pacemaker running?"],
                )
            )
        return dice.choice(("\n", "\r\n")).join(rows)

    def crmsh_text(self):
        rows = [f"node {number}: {name}" for number, name in enumerate(self.names(), 1)]
        hosts = " ".join(self.names())
        rows.append(
            f'primitive pdu stonith:fence_apc params pcmk_host_list="{hosts}" op monitor interval=60s'
        )
        rows += [f"primitive {name} Dummy op monitor interval=10s" for name in ("web", "db")]
        rows += [f"location not-on-{name} web -inf: {name}" for name in self.names(self.first_banned)]
        rows.append(f"colocation db-web {self.score.replace('INFINITY', 'inf')}: db web")
        return "\n".join(rows)


def _plain(word):
    if isinstance(word, list):
        return " ".join(word)
    return f"'{word}'" if " " in word else word


def _respelled(word, dice, assignments):
    """Shell text for a word, or for a list of nodes. Appends the assignment that it needs, if any."""
    variable = f"V{len(assignments)}"
    if isinstance(word, list):
        numbers = [name.removeprefix("oak") for name in word]
        value = " ".join(word)
        spellings = [value, f"oak{{{numbers[0]}..{numbers[-1]}}}", f"${variable}"]
        if len(word) > 1:
            spellings.append(f"oak{{{','.join(numbers)}}}")
    else:
        value = word
        spellings = [_plain(word), f'"{word}"', word.replace(" ", "\\ "), f'"${{{variable}}}"']
    spelling = dice.choice(spellings)
    if "$" in spelling:
        assignments.append(f"{variable}='{value}'")
    return spelling
