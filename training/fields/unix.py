"""Which command does a task. What each command is for comes from the NAME line of its manual page; natural wordings of tasks are model-labelled."""
import functools
import re

import debian
from batches import Example
from fields import wording
from fields.wordnet import verbs

# Every command of these is learned, if its manual describes it as a task.
WHOLE = '''adduser apt bc binutils-common bsdextrautils bsdutils bzip2 coreutils cpio cron curl debianutils diffutils dpkg e2fsprogs fdisk file findutils git-man grep gzip
    hostname iputils-ping kmod less login lsof make man-db mount ncurses-bin net-tools openssh-client passwd patch perl procps psmisc rsync sed strace sudo systemd tar time
    tree unzip util-linux util-linux-extra wget xz-utils zip'''.split()
# Of these only the commands that have natural wordings.
SOME = 'at bind9-dnsutils gawk gdb gpg iproute2 iptables jq libc-bin ltrace manpages nano ncal openssl pciutils sysstat systemd-sysv tcpdump tmux usbutils vim-common whois'.split()

PLAIN = ['How do I {}?', 'How can I {}?', 'how to {}', 'I want to {}.', 'I need to {}. How?', "What's the quickest way to {}?", 'Is there a way to {}?', 'Help me {}.']
TECHNICAL = [
    'Which command can {}?', 'What command do I use to {}?', 'How do I {} in Linux?', 'How can I {} from the terminal?', 'linux {}', 'Command to {}?', 'bash: {}',
    'Which Unix tool will {}?', 'What do I type to {}?', 'On Ubuntu, how would I {}?', 'I have to {}. Which program does that?', 'Name a utility to {}.',
    'What should I run in the shell to {}?', 'Is there a command that can {}?', 'My job is to {}; what tool is right?', '{} on the command line',
]
AFTER_QUESTION = ['', '', '', '', ' Which command?', ' (Linux)', ' What do I type?', " I'm in a terminal."]
ABOUT = ['What does {} do?', 'What is the {} command for?', 'Explain the command {}.', 'What does `{}` do in Linux?', 'man {}']


def examples(random):
    tasks, manual = _tasks(), _manual()
    natural = wording.rounds(random, [(command, task) for command in tasks for task in tasks[command]])
    described = wording.rounds(random, _described(manual, tasks))
    known = wording.rounds(random, [command for command in tasks if command in manual])
    while True:
        chance = random.random()
        if chance < .04:
            command = next(known)
            yield Example(wording.typed(random, random.choice(ABOUT).format(command)), _answer(command, manual))
            continue
        command, task = next(natural if chance < .7 else described)
        if task[0].isupper():
            question = task + random.choice(AFTER_QUESTION)
        else:
            question = random.choice(PLAIN if random.random() < (.55 if chance < .7 else .2) else TECHNICAL).format(task)
        # The description is the same for all tasks of a command, so most examples can stop before it.
        is_whole = command not in manual or random.random() < (.2 if chance < .7 else .4)
        yield Example(wording.typed(random, question), _answer(command, manual) if is_whole else f'Use `{command}`', is_whole)


def _answer(command, manual):
    return f'Use `{command}` ({manual[command]}).' if command in manual else f'Use `{command}`.'


def _tasks():
    return wording.sections('unix.txt')


def _described(manual, tasks):
    """Where commands share a description, the best known one answers."""
    answers = {}
    for command in sorted(manual, key=lambda command: (command not in tasks, len(command), command)):
        if manual[command].split()[0] in verbs():
            answers.setdefault(manual[command], command)
    return [(command, description) for description, command in answers.items()]


@functools.cache
def _manual():
    tasks, manual = _tasks(), {}
    for package in WHOLE + SOME:
        pages = sorted(page for page in debian.unpacked(package).glob('usr/share/man/man[18]/*.gz') if page.exists())
        # lexgrog fails if one page has no NAME line, and prints the others.
        for page, text in re.findall(r'^.*/([^/]+)\.\w+\.gz: "\S+ - (.+)"$', debian.run(['lexgrog', *pages], may_fail=True), re.MULTILINE):
            command = re.sub('^git-', 'git ', page)
            text = re.sub(r' ?\(.*?\)', '', text).split(' - ')[-1].strip(' .')
            if (package in WHOLE or command in tasks) and 8 < len(text) < 90 and len(command) < 20 and not command.endswith('.service'):
                manual.setdefault(command, text[0].lower() + text[1:] if text.split()[0][1:] == text.split()[0][1:].lower() else text)
    return manual
