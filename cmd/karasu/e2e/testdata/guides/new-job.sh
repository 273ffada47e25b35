personal acme
shoppers
karasu records export acme.karasu --org acme --yes
personal globex
karasu records import acme.karasu
block karasu recommend
