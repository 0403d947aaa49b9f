using Mesh.Serving.Results;

namespace Mesh.Serving.Tests.Results;

/// <summary>The answers are model-written.</summary>
public sealed class AmountTests
{
    [Theory]
    [InlineData("What is the price of the sofa?", "$2,340", "It sells for $2,340.00.", "You pay 2340 dollars, tax included.", "USD 2,340",
        "2 340 $", @"$\$2{,}340$", "$2.34k", "2340", "two thousand three hundred and forty dollars", "**Total:** $2,340",
        "$2,000 + $340 = $2,340")]
    [InlineData("Was kostet das Sofa?", "€2,340", "Es kostet 2.340,00 €.", "2.340 Euro", "EUR 2340")]
    [InlineData("", "1,200,000", "1.2 million", "1.200.000", "12,00,000", "1,2 Mio.", "120万", "$1.2M", "1.2 × 10⁶", @"1.2 \cdot 10^{6}",
        "one point two million")]
    [InlineData("", "25%", "25 percent", "0.25", "25", "a quarter", "¼", @"\boxed{25\%}", "twenty-five per cent")]
    [InlineData("How far is it?", "5 km", "5000 m", "5 kilometres", "5km", "It is five kilometers away.", @"$5\,\text{km}$",
        "5 km (about 3.1 miles)", "It is 5 km, or 3.1 miles.", @"It is $\boxed{5000}$ meters.", "It is 5 km. That's about 3.1 miles.")]
    [InlineData("How many km is it?", "5", "5000 m", "5 km")]
    [InlineData("", "2.5 h", "150 minutes", "2 hours and 30 minutes", "two and a half hours", "2½ hours", @"2\frac{1}{2} hours", "2h 30min")]
    [InlineData("", "10 m/s", "36 km/h", "36 kilometers per hour", "10 m s^-1")]
    [InlineData("", "100 °C", "212°F", "373.15 K", "100 degrees", @"$100^\circ\text{C}$", "100 degrees Celsius")]
    [InlineData("", "2x+2", "2(x+1)", "$2 + 2x$", "y = 2*x + 2", @"\boxed{2\left(x+1\right)}", @"\frac{4x+4}{2}")]
    [InlineData("", @"\frac{\sqrt{2}}{2}", "1/√2", "sqrt(2)/2", "2^(-1/2)", @"\boxed{\dfrac{\sqrt{8}}{4}}", @"\sqrt{\frac{1}{2}}")]
    [InlineData("What is the area of the circle?", "25π cm²", @"The area is $25\pi$ square centimeters.", "25*pi", "A = π × 5² = 25π ≈ 78.54")]
    [InlineData("Solve x^2 - 5x + 6 = 0.", "x = 2 or x = 3", "The solutions are $x=3$ and $x=2$.", "x = 2, 3",
        "(x-2)(x-3) = 0, so x = 2 or x = 3.")]
    [InlineData("Solve 2x + 3 = 9.", "3", "x = 3", "2x = 6, so x = 3.", "2x = 6\nx = 3\n\nCheck: 2(3) + 3 = 9 ✓")]
    [InlineData("A pen costs $3. How much are 12 pens?", "$36", "12 pens at $3 each cost $36.", "12 × 3 = 36\n#### 36",
        "It is **$36** for 12 pens.\n\nLet me know if you need 2 more examples!", "$36 (12 × $3)",
        "1. Take 12 pens.\n2. Multiply: 12 * 3 = 36\n3. Done.")]
    [InlineData("A jacket costs $80 and is 15% off. What do I pay?", "$68", "15% of $80 is $12, so you pay $68.",
        "After a $12 discount, the jacket costs $68.", "You'll pay **$68.00** (you save $12).", "You pay $68. You save $12.",
        "### Step 1: Discount\n\\[ 80 \\times 0.15 = 12 \\]\n### Step 2: Price\n\\[ 80 - 12 = 68 \\]\n### Final Answer\n**\\$68**",
        "| Item | Amount |\n|---|---|\n| Discount | $12 |\n| **Total** | **$68** |", "The price drops from $80 to $68.", "Sixty-eight dollars.",
        "That would be $68! Enjoy your jacket 😊", "The sale price is $68, a saving of $12.",
        @"The final answer is $\boxed{68}$. I hope it is correct.", "$80 - $12 = $68. Hope that helps, and have a good one!")]
    [InlineData("A train goes 180 km in 2 hours. What is its average speed?", "90 km/h", "Speed = distance / time = 180 km / 2 h = 90 km/h",
        "A train that covers 180 km in 2 hours averages 90 km/h.", @"$$v = \frac{180\ \text{km}}{2\ \text{h}} = 90\ \text{km/h}$$", "25 m/s",
        "It travels at 90 kilometres an hour, which is 25 m/s.", @"\boxed{90 \, \frac{\text{km}}{\text{h}}}",
        "The speed is 90 km/hr.\n\nThis means it covers 1.5 km every minute.", "90 KM/H")]
    [InlineData("What is the derivative of x^3 + 2x?", "3x^2 + 2", "The derivative of x^3 + 2x is 3x² + 2.", "f'(x) = 3x^{2}+2",
        @"\[ \frac{d}{dx}(x^3 + 2x) = 3x^2 + 2 \]", "`3*x**2 + 2`", "Using the power rule, we get **2 + 3x^2**.", "dy/dx = 3 x^2 + 2")]
    [InlineData("Expand (a+b)^2.", "a^2 + 2ab + b^2", "(a+b)² = a² + b² + 2ab", "It expands to $b^2+2ba+a^2$.")]
    [InlineData("Two dice are rolled. What is the probability of a sum of 7?", "1/6",
        "There are 6 ways out of 36, so the probability is 6/36 = 1/6.", @"P = \frac{6}{36} = \frac{1}{6} \approx 0.167",
        "The probability is 1/6, or about 16.7%.", "one sixth", "**1/6** (≈16.67%)")]
    [InlineData("How many people live in Lyon's region?", "2.3 million", "As of 2021, about 2.3 million people live there.",
        "Roughly 2,300,000 inhabitants.", "It had 2.3 million residents in 2020.", "~2.3M")]
    [InlineData("What is Avogadro's number?", "6.022e23", "Avogadro's number is approximately 6.022 × 10²³.",
        @"$6.022 \times 10^{23} \text{ mol}^{-1}$", "6.022 x 10^23 particles per mole")]
    [InlineData("At what temperature does water boil?", "100 °C", "Water boils at 100°C (212°F) at sea level.",
        "At 1 atm, water boils at 100 degrees Celsius.", "212 °F")]
    [InlineData("Tom has 6 apples and eats 3. How many are left?", "3", "Tom has 3 apples left.",
        "After eating 3 of his 6 apples, Tom has 3 left.", "He starts with 6. He eats 3. He has 3 left.", "Three apples are left.", "6 – 3 = 3",
        "Sure! He has three left.", "Sure! 3 apples remain. Anything else?")]
    [InlineData("Convert 3 feet to inches.", "36", "3 feet is 36 inches.", "Since 1 foot = 12 inches, 3 feet = 36 inches.",
        "There are 36 inches in 3 feet.", "36 in.", "3 ft = 36 in (1 ft = 12 in)", "Since there are 12 inches in a foot, 3 feet is 36 inches.")]
    [InlineData("What's the damage for the repair?", "£450", "The repair comes to £450.", "It'll be 450 pounds.", "You owe £450 for the repair.",
        "Parts are £300. Labour is £150. The total is £450.")]
    [InlineData("What is the formula for kinetic energy?", @"\frac{1}{2}mv^2", "KE = ½mv²", "E = 0.5 * m * v^2", @"$E_k = \frac{mv^2}{2}$",
        "KE = (1/2)mv^2, where m is the mass and v is the speed.")]
    [InlineData("What is 2 to the power of 10?", "1024", "2^10 = 1,024", "2 to the power of 10 is 1024.", "2¹⁰ equals 1024.",
        "It's 1024 - hope that helps!")]
    [InlineData("What is the square root of 50?", "5√2", @"The square root of 50 is $5\sqrt{2}$.", @"\sqrt{50} = 5\sqrt2", "5 sqrt(2)")]
    [InlineData("Сколько стоит билет?", "1500 ₽", "Билет стоит 1 500 рублей.", "Ответ: 1500 руб.")]
    [InlineData("这本书多少钱？", "45元", "这本书的价格是45元。", "¥45")]
    [InlineData("What is the formula of water?", "H2O", "H₂O", @"$\text{H}_2\text{O}$")]
    [InlineData("Mia earns $18 an hour and works 35 hours a week. How much does she earn in 4 weeks?", "2520",
        "Weekly: $18 × 35 = $630.\nOver 4 weeks: $630 × 4 = $2,520.\n\nTherefore, Mia earns **$2,520** over 4 weeks.",
        "Mia earns $2,520 in four weeks.\n\nHere's why:\n- 18 × 35 = 630\n- 630 × 4 = 2520",
        @"Thus, she earns \(\boxed{2520}\) dollars in 4 weeks.", "**Answer:** Mia earns $2,520 in 4 weeks.", "18*35=<<18*35=630>>630\n#### 2,520",
        "$2520.00 USD", "Answer: 18 × 35 = 630. Then 630 × 4 = 2520.", "She makes $630 a week and $2,520 in total.", "Total earnings: $2,520 ✅",
        "It is $2,520. If you have any other questions, I'm available 24/7.")]
    [InlineData("How heavy is the parcel?", "1.5 kg", "It weighs 1,500 grams.", "1,5 kg", "The parcel weighs one and a half kilos.",
        "Weight: *1.5 kg*", "1 kg 500 g", "1500g", "It is a 1.5-kilogram parcel.")]
    [InlineData("Simplify (x^2 - 1)/(x - 1).", "x+1", @"$\frac{(x-1)(x+1)}{x-1} = x + 1$", "It simplifies to 1 + x.",
        "The result is x + 1, for x ≠ 1.")]
    [InlineData("What is 3/4 + 1/8?", "7/8", "3/4 + 1/8 = 6/8 + 1/8 = 7/8", "Adding 3/4 and 1/8 gives 0.875.", "seven eighths", @"$\tfrac78$",
        "7 / 8")]
    [InlineData("What is 7 - 12?", "-5", "7 minus 12 is negative 5.", "minus five", "7 − 12 = −5", "**-5**")]
    [InlineData("When did the wall fall?", "1989", "In 1989.", "It was 1989.")]
    [InlineData("Which is longest?\nA. 5 km\nB. 300 m", "A", "The answer is 5000 m.")]
    public void Equal_values_agree(string question, string first, params string[] others)
    {
        var reader = new ResultReader(question);
        Assert.All(others, other => Assert.True(reader.Read(first)!.AgreesWith(reader.Read(other)), $"{reader.Read(other)}"));
    }

    [Theory]
    [InlineData("How much is it?", "5 km", "5 miles", "5 m", "5 m²", "5 km/h", "$5", "5 euros", "-$5", "$5 CAD", "5 cents", "$5m", "5%", "5 mW",
        "5 MW", "5 MB", "5 Mb", "5 °C", "5 °F", "5 furlongs", "5 fathoms")]
    [InlineData("How much is it?", "5", "at least 5", "5-10", "-5", "4 or 5", "5π", "√5", "5x", "5i", "x + y = 5", "x >= 5", @"x \le 5", "±5",
        "5 squared", @"\log_2 5", @"5.\overline{3}", "5 pm", "It is not 5.")]
    [InlineData("", "x/2", "1/2x", "1/(2x)", "y/2", "x + 10^30", "y + 10^30", "√2", "1.4142135623730951", "-x^2", "(-x)^2", "sin 2x", "x sin 2",
        "(1, 2)", "(2, 1)", "(1,2) x", "1.2")]
    [InlineData("How many km is it?", "5", "5 miles")]
    [InlineData("How tall is the tower?", "The tower is 330 m tall. It was built in 1889.", "The tower is 300 m tall. It was built in 1889.")]
    [InlineData("How long does it take?", "2 hours", "2 days", "2 to 3 hours", "3 hours", "between 1 and 2 hours", "2 hours 15 minutes", "2:30",
        "under 2 hours", "2 business weeks", "a few hundred hours", "half an hour", "an hour and a half", "2+ hours", "0.5 km")]
    [InlineData("How much did it change?", "It rose by 5%.", "It fell by 5%.", "5 percentage points")]
    [InlineData("How much is it?", "$5 per hour", "$5 per day", "5 km north", "5 km south", "5 thousandths", "5 Mexican pesos",
        "5 Swedish kronor")]
    [InlineData("What is 17 divided by 5?", "3 remainder 2", "3 remainder 1", "3", "2", "17 / 5 = 3 R 4")]
    [InlineData("Tom has 5 and Ann has 9. Which of them has more?", "Tom has 4 more.", "Ann has 4 more.")]
    [InlineData("Tom has 5 and Ann has 9. How many has each after a swap?", "Tom = 6, Ann = 8", "Tom = 7, Ann = 8", "x = 1\ny = 2",
        "x = 3\ny = 2")]
    [InlineData("", "One Direction", "One Piece", "3M", "3D", "B12", "12B", "5 Main Street", "5 Park Lane", "A/B", "I/O", "a-b", "2 + 3i",
        "2 - 3i", "|x|", "x", "[1, 2)", "(1,2)", "1.2", "1A2", "2A1", "0x1F", "0x2F")]
    [InlineData("How many moons has it?", "1", "I am not sure about this one.", "That depends on how one counts them.", "One cannot say.")]
    [InlineData("", "C2H4", "C4H2", "5 ft 10 in", "5 ft 11 in", "2^3^2", "64", "1e5", "1e-5", "10^{-3}", "10^3", "3:4", "4:3", "1.2.3",
        "1/2/2024", "2/4/2024", "2 1/2", "21/2", "1990s", "5 kWh", "5 kW")]
    [InlineData("How much is it?", @"\boxed{2} and \boxed{3}", @"\boxed{1} and \boxed{3}", @"\boxed{3} million", "3", "3 to the power of 4",
        "3.000001", @"\binom{3}{3}", "f(3)", @"3\alpha", "3! ways", "- 3", "3 x 10^400")]
    public void No_two_different_values_agree(string question, params string[] answers)
    {
        var reader = new ResultReader(question);
        Assert.All(answers, (answer, i) => Assert.DoesNotContain(answers[..i], other => reader.Read(answer)?.AgreesWith(reader.Read(other)) == true));
    }

    [Theory, InlineData("5", "5"), InlineData("6 km", "5"), InlineData("5 miles", "5 km"), InlineData("5000 m", "5 km")]
    public void A_unit_is_shown_only_beside_another_unit(string other, string shown)
    {
        var reader = new ResultReader("");
        Assert.Equal(shown, reader.Read("5 kilometres")!.ShownAmong([reader.Read(other), null]));
    }

    [Theory, InlineData("("), InlineData("(1+"), InlineData("9^"), InlineData("1 million ")]
    public void An_endless_formula_has_no_result(string piece) =>
        Assert.Null(new ResultReader("How much?").Read(string.Concat(Enumerable.Repeat(piece, 4000))));
}
