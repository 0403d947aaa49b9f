namespace Mesh.Serving.Results;

/// <summary>The units that are known. All factors are exact by definition, so a month has no days, and a currency has no exchange rate.</summary>
internal static class UnitTable
{
    /// <summary>
    /// An entry is "symbols, names = factor and earlier units". Symbols keep their case. Names have any case and may be plural.
    /// A star allows metric prefixes, and an underscore is a space.
    /// </summary>
    public const string Entries = """
        *m, meter metre mètre metro metri metern м метр метра метров 米; *g, gram gramme gramm gramo г грамм граммов 克
        *s, second sec sekunde sekunden seconde segundo секунд 秒; *A, ampere amp; *mol, mole; K, kelvin degrees_kelvin
        km, km км километра километров 公里 千米 = 1000 m; cm, см 厘米 = 0.01 m; kg, kg kilo кг 公斤 千克 = 1000 g; t, tonne tonnen metric_ton = 1000 kg
        in, inch = 0.0254 m; ft, foot feet = 12 in; yd, yard = 3 ft; mi, mile meile meilen milla миль 英里 = 5280 ft
        nmi, nautical_mile = 1852 m; ly, light_year = 9460730472580800 m; AU, astronomical_unit = 149597870700 m; Å, angstrom = 1e-10 m
        lb, lb = 453.59237 g; pounds, pound = 1 lb; oz, ounce = 0.0625 lb; tons, ton
        min, min minute minuten minuto минут 分钟 = 60 s; h, hr hour stunde stunden heure hora час часа часов 小时 = 60 min
        day, day tage jour día дня дней 天 = 24 h; week, week wochen semaine semana = 7 day; month, month monate mois meses
        year, year yr jahre año лет = 12 month; decade, decade = 10 year; century, centuries = 100 year
        ha, hectare = 10000 m^2; acre, acre = 43560 ft^2; *L l, liter litre litro л 升 = 0.001 m^3; cc, = 1 mL
        gal, gallon = 231 in^3; qt, quart = 0.25 gal; pint, pint = 0.5 qt; cup, cup = 0.5 pint; fl_oz, fluid_ounce = 0.125 cup
        tbsp, tablespoon = 0.0625 cup; tsp, teaspoon = 1 tbsp 3^-1
        mph, mph = 1 mi h^-1; km/h, km/h kph kmh kmph = 1 km h^-1; kn, knot = 1 nmi h^-1; mpg, = 1 mi gal^-1; *Hz, hertz = 1 s^-1; rpm, rpm
        *N, newton = 1 kg m s^-2; *J, joule = 1 N m; Nm, = 1 J; *W, watt = 1 J s^-1; *Wh, watt_hour = 1 W h; *eV, electronvolt = 1.602176634e-19 J
        *cal, calorie = 4.184 J; hp, horsepower; *Pa, pascal = 1 N m^-2; hPa, = 100 Pa; bar, = 100 kPa; atm, atmosphere = 101325 Pa; psi, psi; mmHg, mmhg
        *V, volt = 1 W A^-1; *Ω, ohm = 1 V A^-1; *Ah, amp_hour = 1 A h; *C, coulomb = 1 A s; *F, farad = 1 C V^-1; dB, decibel; M, molar = 1 mol L^-1
        *bit b, bit; *B, byte = 8 bit; KB, = 1 kB; KiB, = 1024 B; MiB, = 1024 KiB; GiB, = 1024 MiB; TiB, = 1024 GiB; *bps, = 1 bit s^-1
        °, degree deg grad grado degré; rad, radian
        °C ℃, °c °_c celsius °_celsius degree_celsius degrees_celsius degrees_centigrade degrees_c deg_c grad_celsius = 1 K
        °F ℉, °f °_f fahrenheit °_fahrenheit degree_fahrenheit degrees_fahrenheit degrees_f deg_f grad_fahrenheit = 5 K 9^-1
        %, percent per_cent pct prozent por_ciento pour_cent процентов = 0.01; ‰, per_mille = 0.001; pp, percentage_point
        """;

    /// <summary>Their symbols may also stand before the number.</summary>
    public const string Currencies = """
        USD $ US$, usd dollar us_dollar u.s._dollar buck dólar долларов 美元; ¢, cent = 0.01 USD; EUR €, eur euro евро 欧元
        GBP £, gbp pounds_sterling british_pound; pence, pence = 0.01 GBP; ¥,; JPY, yen japanese_yen 円; CNY RMB, yuan 元; INR ₹ Rs Rs., rupee
        CAD C$ CA$, canadian_dollar; AUD A$ AU$, australian_dollar; NZD NZ$,; HKD HK$,; SGD S$,; MXN MX$,; BRL R$, reais; CHF, franc swiss_franc franken
        RUB ₽, ruble rouble руб рубля рублей; KRW ₩,; PLN zł, zloty; SEK,; NOK,; DKK,; ZAR,; TRY ₺, lira; UAH ₴,; ILS ₪, shekel; BTC ₿, bitcoin
        """;

    public static readonly (string Symbol, string Name, int Exponent)[] Prefixes =
    [
        ("T", "tera", 12), ("G", "giga", 9), ("M", "mega", 6), ("k", "kilo", 3), ("k", "kiló", 3), ("d", "deci", -1), ("c", "centi", -2),
        ("m", "milli", -3), ("μ", "micro", -6), ("n", "nano", -9),
    ];
}
