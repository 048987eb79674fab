"""Saves five hashes and JSON documents per round with Redis OM, and finds all of them. argv: the URL of a proxy."""

import os
import sys

os.environ["REDIS_OM_URL"] = sys.argv[1]  # the import reads it

from redis_om import EmbeddedJsonModel, Field, HashModel, JsonModel, SchemaDetector

from rounds import expect, insist, run

CITIES = ["Oslo", "New York", "Lima"]


class Customer(HashModel, index=True):
    number: int = Field(index=True, sortable=True)
    email: str = Field(index=True)
    bio: str = Field(index=True, full_text_search=True)


class Address(EmbeddedJsonModel, index=True):
    city: str = Field(index=True)


class Order(JsonModel, index=True):
    number: int = Field(index=True, sortable=True)
    items: list[str] = Field(index=True)
    address: Address


def numbers(query):
    return [found.number for found in query.sort_by("number").all()]


def play(n):
    count = 5 * n + 5
    for i in range(count - 5, count):
        Customer(pk=str(i), number=i, email=f"user{i}@example.com", bio=["likes walking", "reads books"][i % 2]).save()
        Order(pk=str(i), number=i, items=["box", f"item{i % 4}"], address=Address(city=CITIES[i % 3])).save()
    expect(Customer.find().count(), count)
    expect(numbers(Customer.find(Customer.email == f"user{n}@example.com")), [n])
    expect(numbers(Customer.find(Customer.bio % "walk")), list(range(0, count, 2)))
    expect(numbers(Order.find(Order.address.city == "New York")), list(range(1, count, 3)))
    expect(numbers(Order.find((Order.items << ["item0"]) & (Order.number >= n))), [i for i in range(n, count) if i % 4 == 0])


insist(lambda: SchemaDetector().run())
run(play)
