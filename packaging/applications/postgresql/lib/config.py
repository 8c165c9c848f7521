"""Reads and edits Patroni's configuration. It edits lines, so that the owner's comments and layout stay."""
import re

import board

PATH = "/etc/patroni/config.yml"


def read():
    with open(PATH) as file:
        return file.read()


def write(text):
    board.save(PATH, text, 0o640, "postgres")


def find(pattern, text, what, form):
    found = re.search(pattern, text, re.MULTILINE)
    if not found:
        raise ValueError(f"cannot find {what} in {PATH}. Restore that line to the form {form}")
    return found


def name(text):
    return find(r'^name: *"?([^"\s]+)', text, "the board's name", 'name: "NAME"')[1]


def find_password(text, user):
    return find(r'\{username: %s, password: "([^"]*)"' % user, text, "the password of " + user,
                '{username: %s, password: "PASSWORD"}' % user)


def password(text, user):
    return find_password(text, user)[1]


def with_password(text, user, new):
    start, end = find_password(text, user).span(1)
    return text[:start] + new + text[end:]
