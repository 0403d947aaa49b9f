// Runs in the console's page: asks a question, plays a scripted answer, and returns the milliseconds of the tasks over 50 ms.
async ({ shape, isMixed, count, rate }) => {
  const sentence = i => `Step ${i} mixes **flour and milk** in a \`bowl\`, and then the batter rests for *some* minutes. `;
  const line = i => `function step${i}(bowl) {\n  return bowl.add("flour", ${i}); // then stir\n}\n`;
  const row = i => `| ${i} | **flour** and milk | ${i * 37} g | stir well |\n`;
  const header = "| step | what | weight | note |\n| --- | --- | --: | --- |\n";
  const [head, part] = {
    article: ["", i => `## Part ${i}\n\n${sentence(i).repeat(3)}So \\(x_{${i}} > 0\\):\n\n$$\\sum_{k=1}^{${i}} \\frac{1}{k^2}$$\n\n`
      + `- ${sentence(i)}\n- ${sentence(i)}\n\n\`\`\`js\n${line(i)}\`\`\`\n\n${header}${row(i)}\n`],
    code: ["```js\n", line],
    list: ["", i => `${i + 1}. ${sentence(i)}\n`],
    table: [header, row],
    paragraph: ["", sentence],
  }[shape];
  const split = text => text.match(/ ?\w+| ?[^\w\s]{1,2}|\s+/g) ?? [];
  const texts = split(head);
  for (let i = 0; texts.length < count; i++) texts.push(...split(part(i)));

  const realFetch = window.fetch;
  const pause = milliseconds => new Promise(resolve => setTimeout(resolve, milliseconds));
  window.fetch = async (address, request) => {
    if (!String(address).endsWith("/v1/chat/completions")) return realFetch(address, request);
    // A real token's chunk is the pattern for all.
    const body = JSON.stringify({ ...JSON.parse(request.body), temperature: 0, max_completion_tokens: 4 });
    const real = await (await realFetch(address, { ...request, body })).text();
    const chunk = real.match(/(?<=^data: )\{.*/gm).map(JSON.parse).find(chunk => chunk.choices[0]?.delta.content);
    const [token] = chunk.mesh.tokens = chunk.mesh.tokens.slice(0, 1);
    token.votes = token.votes.slice(0, isMixed ? 4 : 1).map((vote, _, votes) => ({ ...vote, weight: 1 / votes.length }));
    return new Response(new ReadableStream({ start: stream => { play(stream, chunk, token); } }));
  };

  async function play(stream, chunk, token) {
    const send = data => stream.enqueue(new TextEncoder().encode(`data: ${data}\n\n`));
    for (let i = 0; i < count; i++) {
      if (i % Math.ceil(rate / 100) === 0) await pause(10);
      token.text = chunk.choices[0].delta.content = texts[i];
      send(JSON.stringify(chunk));
    }
    send("[DONE]");
  }

  await pause(1000);
  const tasks = [];
  new PerformanceObserver(list => tasks.push(...list.getEntries().map(task => task.duration))).observe({ type: "longtask" });
  const question = document.getElementById("question");
  question.value = "What is 2 + 2?";
  question.form.requestSubmit();
  while (!document.querySelector(".answer[aria-busy=false] .text:not([data-pending])")) await pause(500);
  await pause(500);
  const answer = document.querySelector(".answer");
  if (answer.textContent.length < count) throw new Error("The page does not show the answer.");
  return { tasks, spans: answer.querySelectorAll(".token").length };
}
