namespace Mesh.Evaluation.Audits;

/// <summary>
/// What models read when they are compared: the same texts everywhere, of kinds that a mesh is asked for. What a model knows little of shows the greatest differences,
/// so all read all.
/// </summary>
public static class CalibrationTexts
{
    public static readonly IReadOnlyList<string> All =
    [
        """
        <|im_start|>user
        Continue the verse: In the beginning God created the heaven and the earth.<|im_end|>
        <|im_start|>assistant
        And the earth was without form, and void; and darkness was upon the face of the deep. And the Spirit of God moved upon the face of the waters. And God said,
        Let there be light: and there was light. And God saw the light, that it was good: and God divided the light from the darkness. And God called the light Day.<|im_end|>
        """,
        """
        <|im_start|>user
        Write a Python function mean that does this: Returns the mean of a list of numbers.<|im_end|>
        <|im_start|>assistant
        def mean(values):
            if not values:
                raise ValueError("mean requires at least one data point")
            total = 0
            for value in values:
                total += value
            return total / len(values)


        class Stack(list):
            def push(self, item):
                self.append(item)
        <|im_end|>
        """,
        """
        <|im_start|>user
        What is 17 + 25?<|im_end|>
        <|im_start|>assistant
        17 + 25 = 42<|im_end|>
        <|im_start|>user
        Compute 93 - 48.<|im_end|>
        <|im_start|>assistant
        93 - 48 = 45<|im_end|>
        <|im_start|>user
        What is 11 * 12?<|im_end|>
        <|im_start|>assistant
        11 * 12 = 132<|im_end|>
        <|im_start|>user
        What is 64 + 58?<|im_end|>
        <|im_start|>assistant
        64 + 58 = 122<|im_end|>
        """,
        """
        <|im_start|>user
        What does read do?<|im_end|>
        <|im_start|>assistant
        read() attempts to read up to count bytes from file descriptor fd into the buffer starting at buf. On files that support seeking, the read operation commences at the
        file offset, and the file offset is incremented by the number of bytes read. On error, -1 is returned, and errno is set to indicate the error.<|im_end|>
        """,
        """
        <|im_start|>user
        What does lighthouse mean?<|im_end|>
        <|im_start|>assistant
        lighthouse (noun): a tower with a light that gives warning of shoals to passing ships<|im_end|>
        <|im_start|>user
        Define harbour.<|im_end|>
        <|im_start|>assistant
        harbour (noun): a sheltered port where ships can take on or discharge cargo; (verb): to maintain a theory, thoughts or feelings; to keep in one's possession<|im_end|>
        """,
        """
        {"id": 4711, "name": "Zoë", "tags": ["a", "b"], "size": {"width": 12.5, "height": 0.75}, "url": "https://example.org/?q=1&r=2", "active": true, "parent": null}
        {"id": 4712, "name": "Jürgen", "tags": [], "size": {"width": 3, "height": 9e-3}, "url": null, "active": false, "parent": 4711}
        """,
        """
        Der Router fragt für jedes Wort mehrere Modelle und mischt ihre Antworten. Wer lügt, fällt auf, denn ein gleiches Modell liest später denselben Text und vergleicht.
        Une réponse est utilisée tout de suite, vérifiée plus tard, et retirée si elle était fausse. Nadie tiene que esperar.
        """,
        """
        Dear Ms Okafor, thank you for your letter of 3 March. The parcel left our warehouse on Monday; it should arrive by the end of the week. If it does not, please call us,
        and we will send another one at once. Three things to know: 1. Keep the receipt. 2. The lamp needs a 40 W bulb. 3. Do not wash the shade.
        With kind regards, the shop on the corner
        """,
    ];
}
