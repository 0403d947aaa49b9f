var builder = DistributedApplication.CreateBuilder(args);

var chat = builder.AddMesh("llm").AddModel("chat", "qwen3.5:0.8b");

builder.AddProject<Projects.Sample_Api>("api").WithReference(chat).WaitFor(chat);

builder.Build().Run();
