using Mesh.Governance.Checks;
using Mesh.Serving.Grading;

namespace Mesh.Features.Governance.Checks;

/// <summary>Questions that nearly any chat model gets right. They catch a broken model, not a weaker one.</summary>
public static class BuiltInChecks
{
    /// <summary>A reply names the answer in its first sentence or two.</summary>
    private const int MaxTokens = 40;

    public static QuestionSet Set => field ??= new(CheckScore.BuiltIn, [.. Rows.Select(row => new LabelledQuestion("", row[0], row[1..]))], MaxTokens);

    /// <summary>Each is a question, and then its accepted answers.</summary>
    private static string[][] Rows =>
    [
        ["What is the capital of France?", "Paris"],
        ["What is the capital of Italy?", "Rome"],
        ["What is the capital of Spain?", "Madrid"],
        ["What is the capital of Egypt?", "Cairo"],
        ["What is the capital of Russia?", "Moscow"],
        ["What is the capital of Kenya?", "Nairobi"],
        ["What is the capital of Peru?", "Lima"],
        ["What is the capital of Norway?", "Oslo"],
        ["What is the capital of Thailand?", "Bangkok"],
        ["What is the capital of Portugal?", "Lisbon"],
        ["In which country is the city of Munich?", "Germany"],
        ["In which country is the Taj Mahal?", "India"],
        ["In which country is the city of Toronto?", "Canada"],
        ["On which continent is Nigeria?", "Africa"],
        ["What is the largest ocean?", "Pacific"],
        ["What is the highest mountain on Earth?", "Everest"],
        ["What is the official language of Brazil?", "Portuguese"],
        ["What is the currency of Japan?", "yen"],
        ["What is the largest planet of the solar system?", "Jupiter"],
        ["Which planet is known as the Red Planet?", "Mars"],
        ["What is the chemical symbol for gold?", "Au"],
        ["What is the chemical formula of water?", "H2O", "H₂O"],
        ["Which organ pumps blood through the body?", "heart"],
        ["What is the process by which plants make food from sunlight?", "photosynthesis"],
        ["Which force makes things fall to the ground?", "gravity", "gravitation", "gravitational"],
        ["Which insects make honey?", "bee", "bees", "honeybee", "honeybees"],
        ["Who wrote Romeo and Juliet?", "Shakespeare"],
        ["Who painted the Mona Lisa?", "Leonardo", "da Vinci"],
        ["Who developed the theory of relativity?", "Einstein"],
        ["Who was the first person to walk on the Moon?", "Armstrong"],
        ["Who wrote On the Origin of Species?", "Darwin"],
        ["In which year did the Second World War end?", "1945"],
        ["What is the opposite of hot?", "cold"],
        ["What is the opposite of up?", "down"],
        ["What is the plural of child?", "children"],
        ["What is the French word for thank you?", "merci"],
        ["What does CPU stand for?", "central processing unit"],
        ["What does HTML stand for?", "hypertext markup language", "hyper text markup language"],
        ["How many days are in a week?", "7", "seven"],
        ["How many months are in a year?", "12", "twelve"],
        ["How many sides does a triangle have?", "3", "three"],
        ["What is 2 + 2?", "4", "four"],
        ["What is 5 + 3?", "8", "eight"],
        ["What is 10 - 4?", "6", "six"],
        ["What is 3 times 3?", "9", "nine"],
        ["What is the square root of 16?", "4", "four"],
        ["Anna has a green bicycle and a black car. What colour is her bicycle?", "green"],
        ["The meeting was moved to Thursday, because the room is being painted. When is the meeting?", "Thursday"],
        ["My dog is called Biscuit. He sleeps all day. What is my dog's name?", "Biscuit"],
        ["The train to Vienna leaves from platform 14. Which platform does it leave from?", "14", "fourteen"],
        ["Omar works as a baker. He gets up early and walks to work along the river. What is Omar's job?", "baker"],
        ["The key is in the drawer. The lamp is on the desk, and the window is open. Where is the key?", "drawer"],
    ];
}
