#!/bin/sh
# Runs the request's body as a script, and answers with its output.
script=$(head -c "${CONTENT_LENGTH:-0}")
printf 'Content-Type: text/plain\r\n\r\n'
sh -c "$script" </dev/null 2>&1
