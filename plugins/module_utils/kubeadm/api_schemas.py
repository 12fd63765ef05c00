# Copyright: quorum.kubeadm contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the API server's configuration files, which it decodes strictly and cannot start without. Pure.

A schema is a type, a tuple of allowed values, a pattern with its description, a list with the schema of its items, or a
mapping of fields, where "!" marks a required one. CEL expressions are not compiled.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ..common.unchecked import items, mapping, rows
from ..common.validators import LABEL


@dataclass(frozen=True)
class Text:
    pattern: str
    description: str


NOUNS = {str: "text", bool: "true or false", dict: "a mapping"}
DURATION = Text(r"(?:\d+(?:\.\d+)?(?:ns|us|ms|s|m|h))+", "a duration such as 3s")
HTTPS = Text(r"https://[^\s@?#/]+(?:/[^\s?#]*)?", "an https URL without a login, query or fragment")
STAGES = [("RequestReceived", "ResponseStarted", "ResponseComplete", "Panic")]
AUDIT_RULE = {
    "level!": ("None", "Metadata", "Request", "RequestResponse"),
    **{name: [str] for name in ("users", "userGroups", "verbs", "namespaces")},
    "resources": [{"group": str, "resources": [str], "resourceNames": [str]}],
    "nonResourceURLs": [Text(r"\*|/[^*]*\*?", "a path, with * only at its end")],
    "omitStages": STAGES,
    "omitManagedFields": bool,
}
AUDIT_POLICY = {"metadata": dict, "rules!": [AUDIT_RULE], "omitStages": STAGES, "omitManagedFields": bool}
CLAIM = {"claim": str, "prefix": str, "expression": str}
JWT = {
    "issuer!": {
        "url!": HTTPS,
        "discoveryURL": HTTPS,
        "certificateAuthority": Text(r"(?s).*-----BEGIN CERTIFICATE-----.*", "a certificate in PEM format, not a path"),
        "audiences!": [str],
        "audienceMatchPolicy": ("MatchAny",),
        "egressSelectorType": ("controlplane", "cluster"),
    },
    "claimValidationRules": [{"claim": str, "requiredValue": str, "expression": str, "message": str}],
    "claimMappings!": {
        "username!": CLAIM,
        "groups": CLAIM,
        "uid": {"claim": str, "expression": str},
        "extra": [{"key!": str, "valueExpression!": str}],
    },
    "userValidationRules": [{"expression!": str, "message": str}],
}
AUTHENTICATION = {"jwt": [JWT], "anonymous": {"enabled": bool, "conditions": [{"path!": str}]}}
WEBHOOK = {
    "authorizedTTL": DURATION,
    "unauthorizedTTL": DURATION,
    "cacheAuthorizedRequests": bool,
    "cacheUnauthorizedRequests": bool,
    "timeout!": DURATION,
    "subjectAccessReviewVersion!": ("v1", "v1beta1"),
    "matchConditionSubjectAccessReviewVersion": ("v1",),
    "failurePolicy!": ("NoOpinion", "Deny"),
    # InClusterConfig needs a service account token, which a static pod does not have.
    "connectionInfo!": {"type!": ("KubeConfigFile",), "kubeConfigFile!": Text(r"/.+", "an absolute path")},
    "matchConditions": [{"expression!": str}],
}
AUTHORIZER = {
    "type!": ("Node", "RBAC", "Webhook", "ABAC", "AlwaysAllow", "AlwaysDeny"),
    "name!": Text(rf"{LABEL}(?:\.{LABEL})*", "a name of lower-case letters, digits, - and ."),
    "webhook": WEBHOOK,
}
AUTHORIZATION = {"authorizers!": [AUTHORIZER]}
ADMISSION = {"plugins!": [{"name!": str, "path": str, "configuration": dict}]}
MODES = ("enforce", "audit", "warn")
POD_SECURITY = {
    "defaults": {
        **dict.fromkeys(MODES, ("privileged", "baseline", "restricted")),
        **{f"{mode}-version": Text(r"latest|v1\.(?:0|[1-9]\d*)", "latest, or a version like v1.36") for mode in MODES},
    },
    "exemptions": {"usernames": [str], "runtimeClasses": [str], "namespaces": [Text(LABEL, "a namespace name")]},
}


def _expected(value: Any, schema: Any) -> str:
    """A description of the expected type, or "" if the value has it."""
    if isinstance(schema, Text):
        return "" if isinstance(value, str) and re.fullmatch(schema.pattern, value) else schema.description
    if isinstance(schema, tuple):
        return "" if value in schema else f"one of {', '.join(schema)}"
    if isinstance(schema, list):
        return "" if isinstance(value, list) else "a list"
    kind = dict if isinstance(schema, dict) else schema
    return "" if isinstance(value, kind) else NOUNS[kind]


def _fields(value: Mapping[Any, Any], schema: Mapping[str, Any], path: str) -> Iterator[str]:
    known = {name.rstrip("!"): inner for name, inner in schema.items()}
    prefix = f"{path}." if path else ""
    for name, entry in value.items():
        if name in known:
            yield from mismatches(entry, known[name], f"{prefix}{name}")
        else:
            yield f"{prefix}{str(name)[:60]} is not one of the fields {', '.join(known)}"
    for name in (name[:-1] for name in schema if name.endswith("!")):
        if value.get(name, "") in ("", [], {}):
            yield f"{prefix}{name} is required"


def mismatches(value: Any, schema: Any, path: str = "") -> Iterator[str]:
    """Describe where the value does not match the schema. Values are not quoted."""
    expected = _expected(value, schema)
    if expected:
        yield f"{path or 'it'} must be {expected}"
    elif isinstance(schema, dict):
        yield from _fields(value, schema, path)
    elif isinstance(schema, list):
        for number, entry in enumerate(value):
            yield from mismatches(entry, schema[0], f"{path}[{number}]")


def duplicates(values: list[Any], path: str) -> Iterator[str]:
    if len(set(map(str, values))) < len(values):
        yield f"{path} must be unique"


def audit_policy(document: Mapping[str, Any]) -> Iterator[str]:
    yield from mismatches(document, AUDIT_POLICY)
    for number, rule in enumerate(rows(document.get("rules"))):
        if rule.get("nonResourceURLs") and (rule.get("resources") or rule.get("namespaces")):
            yield f"rules[{number}] cannot have nonResourceURLs together with resources or namespaces"
        if any(one.get("resourceNames") and not one.get("resources") for one in rows(rule.get("resources"))):
            yield f"rules[{number}] has resourceNames without resources"


def _claim(claim: Mapping[str, Any], path: str) -> Iterator[str]:
    if bool(claim.get("claim")) == bool(claim.get("expression")):
        yield f"{path} needs either claim or expression"
    elif bool(claim.get("claim")) != ("prefix" in claim):
        yield f'{path} needs a prefix with claim, even if it is "", and cannot have one with expression'


def authentication(document: Mapping[str, Any]) -> Iterator[str]:
    yield from mismatches(document, AUTHENTICATION)
    entries = rows(document.get("jwt"))
    yield from duplicates([mapping(entry.get("issuer")).get("url") for entry in entries], "jwt[].issuer.url")
    for number, entry in enumerate(entries):
        issuer, claims = mapping(entry.get("issuer")), mapping(entry.get("claimMappings"))
        if len(items(issuer.get("audiences"))) > 1 and "audienceMatchPolicy" not in issuer:
            yield f"jwt[{number}].issuer needs audienceMatchPolicy: MatchAny for several audiences"
        for name in ("username", "groups"):
            if mapping(claims.get(name)):
                yield from _claim(claims[name], f"jwt[{number}].claimMappings.{name}")


def authorization(document: Mapping[str, Any]) -> Iterator[str]:
    yield from mismatches(document, AUTHORIZATION)
    entries = rows(document.get("authorizers"))
    yield from duplicates([entry.get("name") for entry in entries], "authorizers[].name")
    built_in = [entry.get("type") for entry in entries if entry.get("type") != "Webhook"]
    yield from duplicates(built_in, "every type except Webhook")
    for number, entry in enumerate(entries):
        webhook = mapping(entry.get("webhook"))
        if (entry.get("type") == "Webhook") != bool(webhook):
            yield f"authorizers[{number}].webhook is required for the type Webhook, and allowed only there"
        name = str(entry.get("type")).lower()
        if name != "webhook" and entry.get("name") != name:
            yield f"authorizers[{number}].name must be its type in lower case"
        if webhook.get("matchConditions") and "matchConditionSubjectAccessReviewVersion" not in webhook:
            yield f"authorizers[{number}].webhook needs matchConditionSubjectAccessReviewVersion: v1"


def admission(document: Mapping[str, Any]) -> Iterator[str]:
    yield from mismatches(document, ADMISSION)
    plugins = rows(document.get("plugins"))
    yield from duplicates([plugin.get("name") for plugin in plugins], "plugins[].name")
    for number, plugin in enumerate(plugins):
        if ("path" in plugin) == ("configuration" in plugin):
            yield f"plugins[{number}] needs either path or configuration"


def pod_security(document: Mapping[str, Any]) -> Iterator[str]:
    yield from mismatches(document, POD_SECURITY)
    for name, values in mapping(document.get("exemptions")).items():
        yield from duplicates(items(values), f"exemptions.{name}")
