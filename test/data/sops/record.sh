#!/bin/sh
# Encrypts plain/* with the real sops and age, for src/lib/crypto/sops_test.cc. The keys protect nothing.
set -eu
cd "$(dirname "$0")"
for key in key other-key; do [ -e $key.txt ] || age-keygen -o $key.txt; done
ours=$(age-keygen -y key.txt)
nobodys=$(age-keygen | age-keygen -y)
export SOPS_AGE_RECIPIENTS="$nobodys,$ours"
mkdir -p whole part mac-of-part
for file in plain/*; do sops --encrypt "$file" >"whole/${file#plain/}"; done
sops --encrypt --encrypted-regex '^stringData$' plain/secret.yaml >part/secret.yaml
sops --encrypt --encrypted-regex '^stringData$' --mac-only-encrypted plain/secret.yaml >mac-of-part/secret.yaml
head -c 65540 /dev/zero | age -r "$nobodys" -r "$ours" >zeros.age
age -r "$ours" </dev/null >empty.age
