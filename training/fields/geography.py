"""Countries. Capitals are KGeography's; names, currencies, languages and continents are from Unicode's CLDR. The corrections below are model-labelled."""
import re
from xml.etree import ElementTree

import debian
from fields import facts
from fields.facts import Fact

# What KGeography lacks, names otherwise than CLDR, or spells unusually.
CAPITALS = {
    'AE': 'Abu Dhabi', 'BO': 'Sucre (the government sits in La Paz)', 'CD': 'Kinshasa', 'CG': 'Brazzaville', 'CI': 'Yamoussoukro', 'CV': 'Praia', 'FM': 'Palikir',
    'GD': "St. George's", 'KI': 'Tarawa', 'KM': 'Moroni', 'KN': 'Basseterre', 'KP': 'Pyongyang', 'KR': 'Seoul', 'LC': 'Castries', 'MC': 'Monaco', 'MH': 'Majuro', 'MT': 'Valletta',
    'MU': 'Port Louis', 'MV': 'Malé', 'PW': 'Ngerulmud', 'SB': 'Honiara', 'SC': 'Victoria', 'ST': 'São Tomé', 'TV': 'Funafuti', 'TW': 'Taipei', 'US': 'Washington, DC',
    'VC': 'Kingstown', 'VU': 'Port Vila', 'WS': 'Apia', 'XK': 'Pristina', 'EH': None, 'GF': None,
}
NAMES = {'CD': ['Democratic Republic of the Congo'], 'CG': ['Republic of the Congo'], 'MM': ['Myanmar'], 'US': ['United States', 'USA', 'US']}
# Changed since CLDR 41, or named there otherwise than people do.
CURRENCIES = {'BG': 'euro', 'HR': 'euro', 'ZW': 'Zimbabwe Gold', 'GB': 'pound sterling', 'CN': 'renminbi (yuan)', 'US': 'US dollar'}
LANGUAGES = {'CH': ['German', 'French', 'Italian'], 'CN': ['Mandarin Chinese'], 'ME': ['Montenegrin'], 'NO': ['Norwegian'], 'TW': ['Mandarin Chinese']}
WITH_ARTICLE = re.compile(r'Republic|United|Islands|^(Netherlands|Philippines|Bahamas|Gambia|Maldives|Comoros|Seychelles|UK|USA?)$')
CONTINENTS = {'002': 'Africa', '003': 'North America', '005': 'South America', '009': 'Oceania', '142': 'Asia', '150': 'Europe'}


def examples(random):
    states = [Fact('state-capital', {'state': state}, f'The capital of the state of {state} is {capital}.') for state, capital in _capitals('usa').items()]
    return facts.examples(random, 'geography.txt', [*_countries(), *states])


def _countries():
    folder = debian.unpacked('unicode-cldr-core') / 'usr/share/unicode/cldr/common'
    english, data = ElementTree.parse(folder / 'main/en.xml'), ElementTree.parse(folder / 'supplemental/supplementalData.xml')
    capitals = {name.removeprefix('The '): capital for name, capital in _capitals('world').items()}
    continents = {code: continent for region, continent in CONTINENTS.items() for code in _members(data, region)}
    for code, continent in sorted(continents.items()):
        names = NAMES.get(code) or [name.text.replace('&', 'and') for name in english.iterfind(f".//territories/territory[@type='{code}']")]
        capital = CAPITALS.get(code, next((capitals[name] for name in names if name in capitals), None))
        if not capital:
            continue
        countries = [f'the {name}' if WITH_ARTICLE.search(name) else name for name in names]
        currency, languages = CURRENCIES.get(code) or _currency(english, data, code), LANGUAGES.get(code) or _languages(english, data, code)
        city = re.split(r',| and | \(', capital)[0]
        yield Fact('country-of-capital', {'capital': city}, f'{city} is the capital of {countries[0]}.')
        for country in countries:
            # Capitals are asked for most.
            yield from [Fact('capital', {'country': country}, f'The capital of {country} is {capital}.')] * 2
            yield Fact('currency', {'country': country}, f'The currency of {country} is the {currency}.')
            yield Fact('continent', {'country': country}, f'{country} is in {continent}.')
            if languages:
                yield Fact('language', {'country': country}, f"People in {country} speak {' and '.join(languages)}.")


def _capitals(map_name):
    divisions = ElementTree.parse(debian.unpacked('kgeography-data') / f'usr/share/kgeography/{map_name}.kgm').iterfind('division')
    return {division.findtext('name'): division.findtext('capital') for division in divisions if division.findtext('capital')}


def _members(data, region):
    group = next((group for group in data.iterfind(f"territoryContainment/group[@type='{region}']") if not group.get('status')), None)
    return [region] if group is None else [code for part in group.get('contains').split() for code in _members(data, part)]


def _currency(english, data, code):
    used = next(entry for entry in data.iterfind(f"currencyData/region[@iso3166='{code}']/currency") if not entry.get('to') and not entry.get('tender'))
    names = english.find(f".//currencies/currency[@type='{used.get('iso4217')}']")
    return names.findtext("displayName[@count='one']") or names.findtext('displayName')


def _languages(english, data, code):
    """The two official ones that most people speak."""
    spoken = data.iterfind(f"territoryInfo/territory[@type='{code}']/languagePopulation")
    official = [language.get('type').split('_')[0] for language in spoken if language.get('officialStatus') in ('official', 'de_facto_official')]
    names = (english.findtext(f".//languages/language[@type='{language}']") for language in official)
    return list(dict.fromkeys(name for name in names if name))[:2]
